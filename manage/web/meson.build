web_files = files(
  'index.html',
  'style.css',
  'icon.svg',
  'main.js',
  'lib/api.js',
  'lib/chart.js',
  'lib/diff.js',
  'lib/format.js',
  'lib/forms.js',
  'lib/state.js',
  'lib/table.js',
  'lib/widgets.js',
  'pages/clients.js',
  'pages/cluster.js',
  'pages/configs.js',
  'pages/definitions.js',
  'pages/exchanges.js',
  'pages/messages.js',
  'pages/nodes.js',
  'pages/overview.js',
  'pages/partitions.js',
  'pages/policies.js',
  'pages/queues.js',
  'pages/routing.js',
  'pages/services.js',
  'pages/users.js',
)
# From Debian's packages node-mithril and libjs-chart.js.
web_libraries = files('/usr/lib/nodejs/mithril/mithril.js', '/usr/share/javascript/chart.js/chart.min.js')
web_table = custom_target('web-assets', output: 'assets.cpp', depend_files: web_files,
  command: [find_program('python3'), files('embed.py'), '@OUTPUT@', find_program('esbuild'), web_libraries])
web_dep = declare_dependency(link_with: static_library('web', web_table, include_directories: root_include,
  override_options: ['unity=off']))
