name: release

on:
  push:
    tags: ["v*"]

permissions:
  contents: write

jobs:
  packaging:
    uses: ./.github/workflows/packaging.yml

  release:
    needs: packaging
    # Without a machine for the job above, it is skipped, and the maintainer runs `.ci/run --release` by hand.
    if: ${{ !failure() && !cancelled() }}
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0
          persist-credentials: false
      - uses: actions/setup-java@v4
        with:
          distribution: temurin
          java-version: 25
      # The runner has Maven, Docker and Helm.
      - run: sudo apt-get update -qq && sudo apt-get install -qq rpm
      - run: scripts/build/release.sh "$GITHUB_REF_NAME"
      - name: Make a draft, with the newest section of the changelog
        env:
          GH_TOKEN: ${{ github.token }}
        run: |
          awk '/^## / { n++; next } n == 1' CHANGELOG.md |
            sed "s|](docs/|]($GITHUB_SERVER_URL/$GITHUB_REPOSITORY/blob/$GITHUB_REF_NAME/docs/|g" >target/notes.md
          gh release create "$GITHUB_REF_NAME" --draft --verify-tag --notes-file target/notes.md target/release/*
