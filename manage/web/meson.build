web_files = files(
  'index.html',
  'style.css',
  'icon.svg',
  'main.js',
  'lib/actions.js',
  'lib/address.js',
  'lib/api.js',
  'lib/chart.js',
  'lib/diff.js',
  'lib/errors.js',
  'lib/format.js',
  'lib/forms.js',
  'lib/history.js',
  'lib/json.js',
  'lib/keys.js',
  'lib/sign_on.js',
  'lib/state.js',
  'lib/table.js',
  'lib/tabs.js',
  'lib/trouble.js',
  'lib/widgets.js',
  'pages/backups.js',
  'pages/clients.js',
  'pages/cluster.js',
  'pages/configs.js',
  'pages/controls.js',
  'pages/definitions.js',
  'pages/delayed.js',
  'pages/drawing.js',
  'pages/exchanges.js',
  'pages/link_forms.js',
  'pages/links.js',
  'pages/log.js',
  'pages/members.js',
  'pages/messages.js',
  'pages/nodes.js',
  'pages/overview.js',
  'pages/partitions.js',
  'pages/passwords.js',
  'pages/payload.js',
  'pages/placement.js',
  'pages/policies.js',
  'pages/problems.js',
  'pages/queues.js',
  'pages/routing.js',
  'pages/selection.js',
  'pages/services.js',
  'pages/traits.js',
  'pages/users.js',
  'pages/vhosts.js',
)

web = get_option('web')
esbuild = find_program('esbuild', required: web)
web_libraries = []
foreach name : ['mithril_js', 'chart_js']
  web_libraries += get_option(name)
  web = web.require(fs.is_file(get_option(name)), error_message: get_option(name) + ' is missing; name the file with -D' + name)
endforeach
has_web = web.allowed() and esbuild.found()

if has_web
  web_table = custom_target('web-assets', output: 'assets.cpp', depend_files: web_files,
    command: [find_program('python3'), files('embed.py'), '@OUTPUT@', esbuild, files(web_libraries)])
else
  web_table = files('no_assets.cpp')
endif
web_dep = declare_dependency(link_with: static_library('web', web_table, include_directories: root_include,
  override_options: ['unity=off']))
