name: release

on:
  push:
    tags: ["v*"]

permissions:
  contents: read

jobs:
  packaging:
    uses: ./.github/workflows/packaging.yml

  release:
    needs: packaging
    # Without a machine for the job above, it is skipped, and the maintainer runs `.ci/run --release` by hand.
    if: ${{ !failure() && !cancelled() }}
    runs-on: ubuntu-24.04
    timeout-minutes: 45
    permissions:
      contents: write
      packages: write
    env:
      SIGNED: ${{ secrets.SIGNING_KEY != '' }}
    steps:
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0
          persist-credentials: false
      - uses: actions/setup-java@v4
        with:
          distribution: temurin
          java-version: 25
      - run: .ci/install-maven "$RUNNER_TEMP" >>"$GITHUB_PATH"
      # The runner has Docker and Helm.
      - run: sudo apt-get update -qq && sudo apt-get install -qq apt-utils createrepo-c gnupg rpm
      - name: Fetch the newest published repositories, so that their versions remain installable
        if: env.SIGNED == 'true'
        shell: bash
        env:
          GH_TOKEN: ${{ github.token }}
        run: |
          tag=$(gh api --paginate "repos/$GITHUB_REPOSITORY/releases" \
            --jq '.[] | select((.draft | not) and any(.assets[]; .name == "repositories.tar")) | .published_at + " " + .tag_name' |
            sort | tail -n 1 | cut -d ' ' -f 2)
          mkdir -p target/repositories
          [ -z "$tag" ] || gh release download "$tag" --pattern repositories.tar --output - | tar --extract --directory target/repositories
      - name: Build a signed release and its repositories
        if: env.SIGNED == 'true'
        env:
          SIGNING_KEY: ${{ secrets.SIGNING_KEY }}
        run: |
          key=$(mktemp --tmpdir=/dev/shm)
          trap 'rm -f "$key"' EXIT
          printenv SIGNING_KEY >"$key"
          unset SIGNING_KEY
          scripts/build/release.sh --key "$key" "$GITHUB_REF_NAME"
          tar --create --file target/release/repositories.tar --directory target/repositories .
      - name: Build an unsigned release
        if: env.SIGNED != 'true'
        run: scripts/build/release.sh "$GITHUB_REF_NAME"
      - name: Make a draft, with the newest section of the changelog
        env:
          GH_TOKEN: ${{ github.token }}
        run: |
          awk '/^## / { n++; next } n == 1' CHANGELOG.md |
            sed "s|](docs/|]($GITHUB_SERVER_URL/$GITHUB_REPOSITORY/blob/$GITHUB_REF_NAME/docs/|g" >target/notes.md
          gh release create "$GITHUB_REF_NAME" --draft --verify-tag --notes-file target/notes.md target/release/*
      - name: Push the image and the chart
        if: vars.REGISTRY != ''
        env:
          REGISTRY: ${{ vars.REGISTRY }}
          REGISTRY_USER: ${{ vars.REGISTRY_USER || github.actor }}
          # The workflow's own token is sent only to GitHub's registry.
          REGISTRY_PASSWORD: ${{ secrets.REGISTRY_PASSWORD || (startsWith(vars.REGISTRY, 'ghcr.io/') && github.token) || '' }}
        run: |
          : "${REGISTRY_PASSWORD:?set this secret to push to $REGISTRY}"
          printenv REGISTRY_PASSWORD | docker login "${REGISTRY%%/*}" --username "$REGISTRY_USER" --password-stdin
          printenv REGISTRY_PASSWORD | helm registry login "${REGISTRY%%/*}" --username "$REGISTRY_USER" --password-stdin
          scripts/build/push.sh target/release "$REGISTRY"
