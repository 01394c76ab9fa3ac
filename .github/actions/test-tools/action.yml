name: Test tools
description: Adds what the longer tiers need (CONTRIBUTING.md) to the image golang:1.26-bookworm
runs:
  using: composite
  steps:
    - shell: sh
      run: |
        git config --global --add safe.directory "$GITHUB_WORKSPACE"
        apt-get update
        apt-get install -y --no-install-recommends bzip2 chromium default-jdk-headless fish iproute2 jq less maven nftables wine wine64 \
          python3-dev python3-venv systemd openssh-server sudo unzip xz-utils zip zsh
    - uses: actions/setup-node@v6
      with: { node-version: 20 }
    - uses: mamba-org/setup-micromamba@v2
      with: { init-shell: none }
