# The files that `meson install` installs in addition to the binaries.
prefix = get_option('prefix')
bindir = prefix / get_option('bindir')
datadir = prefix / get_option('datadir')
sysconfdir = prefix / get_option('sysconfdir')

configure_file(input: 'warren.service.in', output: 'warren.service', install_dir: prefix / 'lib/systemd/system',
  configuration: {'BINDIR': bindir, 'DATADIR': datadir, 'SYSCONFDIR': sysconfdir})
install_data('warren.sysusers', rename: 'warren.conf', install_dir: prefix / 'lib/sysusers.d')
meson.add_install_script('install_settings.sh', files('warren.conf'), sysconfdir / 'warren')

install_subdir('helm', install_dir: datadir / 'warren')
meson.add_install_script('../tools/manual.py', datadir / 'doc/warren')

rabbitmq_names = []
if get_option('rabbitmq_names')
  rabbitmq_names = ['rabbitmqctl', 'rabbitmq-diagnostics', 'rabbitmq-plugins', 'rabbitmq-queues', 'rabbitmq-streams', 'rabbitmq-upgrade',
    'rabbitmqadmin']
endif
foreach name : rabbitmq_names
  install_symlink(name, pointing_to: 'warrenctl', install_dir: bindir)
endforeach

# The binaries generate their own manual pages and shell completions.
if meson.is_cross_build()
  subdir_done()
endif

bash_completions = datadir / 'bash-completion/completions'
fish_completions = datadir / 'fish/vendor_completions.d'
foreach shell, place : {
  'bash': [bash_completions, 'warrenctl'],
  'zsh': [datadir / 'zsh/site-functions', '_warrenctl'],
  'fish': [fish_completions, 'warrenctl.fish'],
}
  custom_target(shell + '-completion', command: [warrenctl, 'completion', shell], capture: true, output: place[1],
    install: true, install_dir: place[0])
endforeach
foreach name : rabbitmq_names
  # rabbitmqadmin's commands differ from those of warrenctl.
  if name == 'rabbitmqadmin'
    continue
  endif
  install_symlink(name, pointing_to: 'warrenctl', install_dir: bash_completions)
  install_symlink(name + '.fish', pointing_to: 'warrenctl.fish', install_dir: fish_completions)
endforeach

manual_page = find_program('manual_page.sh')
pages = {
  'warren': [warren, meson.project_version(), 'AMQP 0-9-1 message broker', '--help-settings'],
  'warren-perf': [warren_perf, meson.project_version(), 'load generator for AMQP brokers'],
  'warren-logdump': [warren_logdump, meson.project_version(), 'print the contents of a Warren data directory'],
}
foreach name : ['warrenctl'] + rabbitmq_names
  pages += {name: name == 'rabbitmqadmin' ? [warrenctl, meson.project_version(), 'command-line client for the HTTP API'] : [warrenctl]}
endforeach
foreach name, arguments : pages
  custom_target(name + '.8', command: [manual_page, name, arguments], capture: true, output: name + '.8',
    install: true, install_dir: prefix / get_option('mandir') / 'man8')
endforeach
