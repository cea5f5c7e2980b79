# The settings for scripts/build/site.sh. hooks.py takes the navigation from docs/README.md.
site_name: Lockstep
docs_dir: ../../../docs
site_dir: ../../../target/site-manual
# A browser does not open a directory's index.html from file://.
use_directory_urls: false
hooks: [hooks.py]
theme:
  name: material
  custom_dir: theme
  # The theme would load its fonts from Google.
  font: false
  favicon: src/main/resources/dashboard/icon.svg
  logo: src/main/resources/dashboard/icon.svg
  palette:
    primary: white
markdown_extensions:
  - pymdownx.highlight
  - pymdownx.superfences
  - toc:
      permalink: true
      toc_depth: 3
