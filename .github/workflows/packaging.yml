name: packaging

on:
  push:
    branches: [main]
    paths:
      - .ci/**
      - .dockerignore
      - Dockerfile
      - compose.yaml
      - deploy/**
      - docs/docker.md
      - docs/install.md
      - docs/mirror.md
      - docs/up.md
      - lockstep
      - pom.xml
      - scripts/build/**
      - scripts/tests/*.sh
      - src/dist/**
      - src/main/java/dev/lockstep/interfaces/cli/server/**
      - src/main/launch/**
      - src/test/java/dev/lockstep/acceptance/**
  workflow_call:
  workflow_dispatch:

permissions:
  contents: read

jobs:
  # It needs the same machines as the job `all` of the workflow `test`.
  packaging:
    if: vars.RUNNER != ''
    runs-on: ${{ vars.RUNNER }}
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0
          persist-credentials: false
      - run: .ci/run --release
