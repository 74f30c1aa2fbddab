# A nightly campaign. Copy this file to .github/workflows/ in a project whose system is ./system.ts.
# The project needs the NATS client in its devDependencies, and the secrets NATS_URL and NATS_CREDS.
# If package.json installs ironkeel from a file, that file must be in the repository, as the Dockerfile explains.
name: nightly campaign

on:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:

permissions:
  contents: read

env:
  CAMPAIGN: nightly-${{ github.run_id }}-${{ github.run_attempt }}
  NATS_URL: ${{ secrets.NATS_URL }}
  NATS_CREDS: ${{ github.workspace }}/../nats.creds

jobs:
  submit:
    runs-on: ubuntu-latest
    steps:
      - &checkout
        uses: actions/checkout@v4
      - &node
        uses: actions/setup-node@v4
        with:
          node-version: 24
          cache: npm
      - &install
        run: npm ci
      - &credentials
        run: umask 077 && printenv CREDS > "$NATS_CREDS"
        env:
          CREDS: ${{ secrets.NATS_CREDS }}
      - run: npx ironkeel campaign submit simulate ./system.ts --runs 100000 --batch 10 --name "$CAMPAIGN"

  # Remove this job if workers of the same commit run elsewhere, as in kubernetes.yaml.
  work:
    needs: submit
    runs-on: ubuntu-latest
    timeout-minutes: 310
    # The other workers take over the jobs of one that fails.
    continue-on-error: true
    strategy:
      matrix:
        worker: [1, 2, 3, 4]
    steps:
      - *checkout
      - *node
      - *install
      - *credentials
      - run: npx ironkeel campaign work "$CAMPAIGN" --module ./system.ts

  watch:
    needs: submit
    runs-on: ubuntu-latest
    timeout-minutes: 310
    steps:
      - *checkout
      - *node
      - *install
      - *credentials
      - run: npx ironkeel campaign watch "$CAMPAIGN" --time-limit 18000 --junit reports/junit.xml --out reports
      - if: always()
        uses: actions/upload-artifact@v4
        with:
          name: campaign
          path: reports
      - if: always()
        run: npx ironkeel campaign cancel "$CAMPAIGN"
