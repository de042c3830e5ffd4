# The site that tools/docs builds. tests/docs/test_site.py checks it.
site_name: Warren
site_description: A drop-in replacement for RabbitMQ 3.x clusters
site_dir: build/site
hooks: [tools/site_hooks.py]
extra_css: [site.css]

theme:
  name: material
  logo: logo.svg
  favicon: logo.svg
  font: false  # the site loads nothing from other hosts
  features: [navigation.tabs, navigation.sections, navigation.top, search.highlight]
  palette:
    - {media: "(prefers-color-scheme: light)", scheme: default, primary: teal, accent: teal, toggle: {icon: material/weather-night, name: Dark}}
    - {media: "(prefers-color-scheme: dark)", scheme: slate, primary: teal, accent: teal, toggle: {icon: material/weather-sunny, name: Light}}

markdown_extensions:
  - md_in_html
  - tables
  - pymdownx.highlight
  - pymdownx.superfences
  - toc: {permalink: true, toc_depth: 3}

# The same pages as in docs/README.md. The pages for contributors are not on the site (tools/manual.py).
nav:
  - Home: index.md  # docs/home.md
  - Tutorials:
      - tutorials/first-messages.md
      - tutorials/three-nodes.md
  - Guides:
      - Writing applications:
          - guides/routing.md
          - guides/confirms-and-acks.md
          - guides/retries.md
          - guides/deduplication.md
          - guides/ttl-and-priorities.md
          - guides/policies.md
          - guides/reconnecting.md
          - guides/examples.md
          - guides/celery.md
          - guides/spring.md
      - Queues and other features:
          - guides/queue-types.md
          - guides/quorum-queues.md
          - guides/mirroring.md
          - guides/streams.md
          - guides/partitioned-queues.md
          - guides/delayed-messages.md
          - guides/shovels.md
          - guides/federation.md
          - guides/registry.md
      - Deployment:
          - guides/installing.md
          - guides/kubernetes.md
          - guides/kubernetes-recovery.md
          - guides/configuration.md
          - guides/clustering.md
          - guides/high-availability.md
          - guides/haproxy.md
          - guides/security.md
          - guides/logins.md
          - guides/scaling.md
          - guides/migration.md
          - guides/production.md
      - Operations:
          - guides/troubleshooting.md
          - guides/monitoring.md
          - guides/command-line.md
          - guides/web.md
          - guides/messages.md
          - guides/growing.md
          - guides/cluster-recovery.md
          - guides/backups.md
          - guides/definitions.md
          - guides/upgrading.md
  - Reference:
      - reference/differences.md
      - reference/glossary.md
      - reference/settings.md
      - reference/commands.md
      - reference/http-api.md
      - reference/metrics.md
      - reference/events.md
      - reference/message-loss.md
      - reference/reliability.md
      - reference/limitations.md
      - known-issues.md
      - figures.md
      - repository/CHANGELOG.md
  - All pages: contents.md  # docs/README.md
