# Parts of the page for crates/onepod/tests/data/status.json.

the heading:
  html: '<h1>OpenNebula 7.4.0 <span class="pill good">ready</span></h1>'

version and uptime:
  html: 'onepod 0.4.0 · up 3h2m'

a ready service:
  html: '<th scope="row">fireedge</th><td><span class="pill good">ready</span>'

the last exit of a service:
  html: '<td colspan="8">exit code 1 after 2.104 s</td>'

a killed run:
  html: 'last run: killed by SIGKILL after 51.220 s'

the lease:
  html: 'held by this front-end'

the schema:
  html: '7.2.0 (older at the start)'

the database server:
  html: 'MariaDB 11.8.3'

the last takeover:
  html: 'opennebula-0 took it 3h2m ago (change 7): opennebula-1 had not renewed it'

the remotes:
  html: 'Files of 7.4.0, before this start of 7.2.0; 3 files differ from it.'

a file that differs:
  html: 'hooks/notify-team.sh'

the next run of a timer:
  html: 'in 6h57m</td>'

the last run of a timer:
  html: '5s ago: exit code 0'

a repeated error:
  html: '(5 times)'

the counters:
  html: '12 orphans reaped; 0 log lines dropped'

a note of a stage:
  html: 'remotes: etc/vmm/kvm/kvmrc is kept as you changed it'

the graph:
  html: '<title id="graph-title">Start order</title>'

the timeline:
  html: '<title id="timeline-title">Start timeline</title>'
