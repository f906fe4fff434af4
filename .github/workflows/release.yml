# Checked with actionlint. It has not run on GitHub yet.
# "A release" in CONTRIBUTING.md lists the settings that it needs. A job that has failed can be run again.
name: Release

on:
  release:
    types: [released]

permissions:
  contents: read

concurrency: release

jobs:
  checks:
    uses: ./.github/workflows/checks.yml

  tests:
    uses: ./.github/workflows/long-tests.yml

  npm:
    needs: [checks, tests]
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: ./.github/actions/setup
      - name: Compare the tag with the version
        run: |
          version=$(node -p 'require("./apps/node/package.json").version')
          if [ "$GITHUB_REF_NAME" != "v$version" ]; then
            echo "::error::the tag is $GITHUB_REF_NAME, expected v$version"
            exit 1
          fi
      - name: Publish the packages
        env:
          NPM_TOKEN: ${{ secrets.NPM_TOKEN }}
        run: |
          registry=$(npm config get registry)
          echo "${registry#https:}:_authToken=${NPM_TOKEN:?the secret is not set}" >"$RUNNER_TEMP/npmrc"
          pnpm_config_npmrc_auth_file="$RUNNER_TEMP/npmrc" pnpm release:publish --registry "$registry"

  files:
    needs: npm
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    permissions:
      contents: write
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: ./.github/actions/setup
      - run: npm run package
      - run: gh release upload "$GITHUB_REF_NAME" release/* --clobber
        env:
          GH_TOKEN: ${{ github.token }}

  site:
    needs: npm
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    permissions:
      contents: read
      pages: write
      id-token: write
    environment:
      name: github-pages
      url: ${{ steps.deployment.outputs.page_url }}
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: ./.github/actions/setup
      - uses: actions/configure-pages@v6
        id: pages
      - run: pnpm docs:site
        env:
          SITE_BASE: ${{ steps.pages.outputs.base_path }}/
      - uses: actions/upload-pages-artifact@v5
        with:
          path: site/dist
      - uses: actions/deploy-pages@v5
        id: deployment
