# A package belongs to the first group that matches it. Go modules and Maven projects below test/ pin the programs of tests, and get no updates.
version: 2
updates:
  - package-ecosystem: npm
    directory: /
    schedule: { interval: weekly }
    groups:
      # Members run this Node.js, so its fixes must not wait for other packages.
      node:
        patterns: ['node-bin-*', 'node-darwin-*', 'node-linux-*', 'node-win-*', '@types/node']
      nestjs:
        patterns: ['@nestjs/*']
      # Each major update of another package has its own pull request.
      npm:
        update-types: [minor, patch]
    # tools/README.md, "Pinned versions", explains Node.js 26 and TypeScript 6.
    ignore:
      - { dependency-name: 'node-bin-*', update-types: ['version-update:semver-major'] }
      - { dependency-name: 'node-darwin-*', update-types: ['version-update:semver-major'] }
      - { dependency-name: 'node-linux-*', update-types: ['version-update:semver-major'] }
      - { dependency-name: 'node-win-*', update-types: ['version-update:semver-major'] }
      - { dependency-name: '@types/node', update-types: ['version-update:semver-major'] }
      - { dependency-name: typescript, update-types: ['version-update:semver-major'] }

  - package-ecosystem: npm
    directory: /tools/site
    schedule: { interval: weekly }
    groups:
      site: { patterns: ['*'] }

  - package-ecosystem: gomod
    directories: [/sdk/go, /sdk/terraform]
    schedule: { interval: weekly }
    groups:
      golang: { patterns: ['*'] }

  - package-ecosystem: pip
    directory: /sdk/python
    # The SDK keeps accepting the earlier versions.
    versioning-strategy: increase-if-necessary
    schedule: { interval: weekly }
    groups:
      python: { patterns: ['*'] }

  - package-ecosystem: maven
    directory: /sdk/java
    schedule: { interval: weekly }
    groups:
      maven: { patterns: ['*'] }

  - package-ecosystem: github-actions
    directories: [/, '/.github/actions/*']
    schedule: { interval: weekly }
    groups:
      workflows: { patterns: ['*'] }
