# Tests the package, then attaches the tarball from `npm run pack` to each published release.
name: release
on:
  release:
    types: [published]
permissions:
  contents: write
jobs:
  tarball:
    runs-on: ubuntu-latest
    steps:
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0
          persist-credentials: false
      - uses: actions/setup-node@v5
        with:
          node-version: 26
          package-manager-cache: false
      - name: Check that the tag matches the package version
        run: test "${GITHUB_REF_NAME#v}" = "$(node -p 'require("./package.json").version')"
      - run: npm ci
      - run: npm run check:package
      - run: gh release upload "$GITHUB_REF_NAME" "$(npm run --silent pack)" --clobber
        env:
          GH_TOKEN: ${{ github.token }}
