name: Set up
description: Installs the Node that the packages carry, the pinned pnpm, and the locked dependencies.
runs:
  using: composite
  steps:
    - uses: actions/setup-node@v7
      with:
        node-version: 26.15.1
    - shell: bash
      run: |
        npm install --global --loglevel=error "$(node -p 'require("./package.json").packageManager')"
        pnpm install --frozen-lockfile
