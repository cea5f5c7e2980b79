name: site

on:
  push:
    branches: [main]
  pull_request:
  workflow_dispatch:

permissions:
  contents: read

jobs:
  build:
    runs-on: ubuntu-24.04
    # The offline search is written for this release's version of the theme.
    container: debian:12
    timeout-minutes: 10
    steps:
      - run: apt-get update -qq && apt-get install -qq --no-install-recommends ca-certificates git mkdocs mkdocs-material python3-pymdownx
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
      - run: scripts/build/site.sh
      - uses: actions/upload-pages-artifact@v3
        with:
          path: target/site-manual

  # In the settings of the repository, the source of Pages must be "GitHub Actions".
  publish:
    needs: build
    if: github.event_name != 'pull_request' && github.ref == 'refs/heads/main'
    runs-on: ubuntu-24.04
    timeout-minutes: 10
    concurrency: pages
    permissions:
      id-token: write
      pages: write
    environment:
      name: github-pages
      url: ${{ steps.deployment.outputs.page_url }}
    steps:
      - id: deployment
        uses: actions/deploy-pages@v4
