# frozen_string_literal: true

require 'fileutils'
require 'tmpdir'
require_relative 'check_answers'
require_relative 'check_sources'

# Fails the image's build unless the installed drivers and FireEdge refuse a malformed value for each guard. They run
# without oned, in a temporary ONE_LOCATION.
module OnepodCheckGuards
  extend OnepodCheckAnswers

  LINKS = { 'lib' => '/usr/lib/one', 'share' => '/usr/share/one', 'etc' => '/usr/share/onepod/etc',
            'var/remotes' => '/usr/share/onepod/data/remotes' }.freeze
  PROTECTED_PATHS = '/run/onepod/protected-paths'

  RESTORE = <<~RUBY
    %w[tm_action datastore].each { |name| require File.expand_path("../../lib/\#{name}", ARGV[0]) }
    puts TransferManager::Datastore.instance_method(:action).then { |guard| guard.super_method && guard.owner }
  RUBY
  QUOTING = <<~RUBY
    require '/usr/lib/one/ruby/CommandManager'
    require 'shellwords'
    RemotesCommand.define_method(:run) { puts command.shellsplit }
    RemotesCommand.run("script 'two words'", 'host', '/')
  RUBY
  REDACTION = <<~RUBY
    require '/usr/lib/one/ruby/CommandManager'
    puts LocalCommand.run('echo RESTIC_PASSWORD=secret >&2').stderr
  RUBY

  GEMS = <<~RUBY
    require '/usr/share/onepod/api'
    OnepodApi.require_gem 'xmlrpc/marshal'
    answer = '<HOST/>' * 2000
    puts Gem.dir if XMLRPC::Marshal.load_response(XMLRPC::Marshal.dump_response(answer)) == answer
  RUBY

  class << self
    def run
      Dir.mktmpdir do |location|
        prepare(location)
        check_images
        check_machines
        check_logins
        check_libraries
        expect('guards.cjs', 'all guards are attached', 'node', "#{__dir__}/check-guards.cjs")
      end
    ensure
      FileUtils.rm_f(PROTECTED_PATHS) if File.zero?(PROTECTED_PATHS)
    end

    private

    def prepare(location)
      @location = location
      FileUtils.mkdir_p("#{location}/var/.one")
      LINKS.each { |name, target| File.symlink(target, "#{location}/#{name}") }
      File.write("#{location}/var/config", "SCRIPTS_REMOTE_DIR=/var/tmp/one\n")
      FileUtils.touch(PROTECTED_PATHS)
      ENV.update('ONE_LOCATION' => location, 'HOME' => "#{location}/var", 'LC_ALL' => 'C.UTF-8')
    end

    def check_images
      overlay = "#{@location}/overlay"
      system(*%W[qemu-img create -q -f qcow2 -u -F raw -b /dev/null #{overlay} 1M], exception: true)
      ask('datastore_filter.rb', 'MD5 must be', 'one_datastore', copy('<TEMPLATE><MD5>x</MD5></TEMPLATE>', 'fs', ''))
      { 'fs' => '', 'ceph' => 'localhost' }.each do |driver, bridge|
        ask('guard_disks.sh', 'has a backing file', 'one_datastore', copy("<PATH>#{overlay}</PATH>", driver, bridge))
      end
      check_downloads
    end

    # The guard recognizes the request for a server's headers by curl's options.
    def check_downloads
      script = File.binread("#{@location}/var/remotes/datastore/libfs.sh")
      judge('guard_downloads.sh', '`curl -LIk ', script[/HEADERS=.*/].to_s)
      request = copy('<PATH>http://127.0.0.1:9/disk</PATH>', 'fs', '')
      [request, request.sub('CP', 'STAT')].each do |line|
        ask('guard_downloads.sh', 'ONEPOD_IMAGE_MIRRORS', 'one_datastore', line)
      end
    end

    def check_boots
      request = "<DATA><VM><TEMPLATE><GRAPHICS><KEYMAP>it's</KEYMAP></GRAPHICS></TEMPLATE></VM></DATA>"
      ask('guard_domain.rb', 'KEYMAP must be', 'one_vmm_exec', "DEPLOY 1 #{[request].pack('m0')}", 'kvm')
    end

    def check_logins
      { 'guard_server_logins.rb' => [2, 'only for members'], 'guard_server_tokens.rb' => [1, 'token is not valid'] }
        .each do |guard, (user_id, words)|
          ask(guard, words, 'one_auth_mad', "AUTHENTICATE 1 #{user_id} server_cipher portal #{'0' * 64} QUFBQQ==")
        end
    end

    def check_libraries
      expect('api.rb', File.realpath('/usr/share/one/gems'), 'ruby', '-e', GEMS)
      OnepodCheckSources.run
    end

    def check_machines
      File.write("#{@location}/transfer", "CLONE.? dummy\n")
      ask('guard_transfers.rb', 'TM_MAD_SYSTEM must be', 'one_tm', "TRANSFER 1 #{@location}/transfer")
      expect('guard_restore.rb', 'OnepodGuardRestore', 'ruby', '-e', RESTORE, "#{LINKS['var/remotes']}/tm/ssh/restore")
      expect('guard_remote_commands.rb', "script 'two words'", 'ruby', '-e', QUOTING, program('one_vmm_exec'))
      expect('redact_errors.rb', '=(omitted)', 'ruby', '-e', REDACTION, program('one_vmm_exec'))
      check_boots
      return if File.read("#{__dir__}/release").start_with?('7.0.')

      request = '<DATA><VM><TEMPLATE><QEMU_GA_EXEC><STDIN>?</STDIN></QEMU_GA_EXEC></TEMPLATE></VM></DATA>'
      ask('guard_remote_commands.rb', 'STDIN must be', 'one_vmm_exec', "EXEC 1 #{[request].pack('m0')}", 'kvm')
    end

    def copy(image, driver, bridge)
      request = "<DS_DRIVER_ACTION_DATA><IMAGE>#{image}</IMAGE><DATASTORE><DS_MAD>#{driver}</DS_MAD>" \
                "<BASE_PATH>#{@location}/1</BASE_PATH><TEMPLATE><BRIDGE_LIST>#{bridge}</BRIDGE_LIST></TEMPLATE>" \
                '</DATASTORE></DS_DRIVER_ACTION_DATA>'
      "CP 1 #{[request].pack('m0')}"
    end
  end
end

# The simulated packages have none of the vendor's code.
OnepodCheckGuards.run unless File.exist?('/usr/lib/onesim')
