name: Test tools
description: Adds what the longer tiers need (test/README.md) to the image golang:1.27-bookworm
runs:
  using: composite
  steps:
    - shell: sh
      run: |
        git config --system --add safe.directory "$GITHUB_WORKSPACE"
        .ci/packages
        curl -fsS https://repo.maven.apache.org/maven2/org/apache/maven/apache-maven/3.10.3/apache-maven-3.10.3-bin.tar.gz | tar -xz -C /opt
        echo /opt/apache-maven-3.10.3/bin >>"$GITHUB_PATH"
    - uses: actions/setup-node@v6
      with: { node-version: 20 }
    - uses: actions/setup-python@v6
      with: { python-version: '3.15' }
    - uses: actions/setup-java@v5
      with: { distribution: temurin, java-version: 25 }
    - uses: mamba-org/setup-micromamba@v2
      with: { init-shell: none }
