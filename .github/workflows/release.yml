name: Release
on:
  push:
    tags: ['v*']
permissions:
  contents: read
jobs:
  tests:
    uses: ./.github/workflows/ci.yml

  files:
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v6
        with: { persist-credentials: false }
      - uses: actions/setup-node@v6
        with: { node-version: 26 }
      - uses: actions/setup-go@v6
        with: { go-version: '1.27', check-latest: true, cache: false }
      - run: npm run release -- "$GITHUB_REF_NAME"
      - uses: actions/upload-artifact@v6
        with: { name: release, path: dist/release, if-no-files-found: error }

  # Only this job can write, and it runs no code of the repository or its dependencies.
  draft:
    needs: [tests, files]
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    permissions:
      contents: write
    steps:
      - uses: actions/download-artifact@v7
        with: { name: release }
      - run: gh release create "$GITHUB_REF_NAME" --draft --verify-tag --notes 'CHANGELOG.md lists the changes.' ./*
        env:
          GH_REPO: ${{ github.repository }}
          GH_TOKEN: ${{ github.token }}
