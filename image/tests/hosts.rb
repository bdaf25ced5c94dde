# frozen_string_literal: true

require_relative 'helper'

# This machine stands in for every host. Their login shell is sh, and prints a greeting.
class HostsTest < PodTest
  SSH = <<~'SH'
    while [[ $1 == -o ]]; do shift 2; done
    echo "$1" >>"$POD/logins"
    [[ ! -e $POD/$1.dead ]] || { echo "$1 is dead" >&2; exit 255; }
    printf 'Welcome to %s' "$1"
    exec sh -c "$2"
  SH

  def setup
    super
    program('ssh', SSH)
    program('virsh', 'exit 1')
    @environment = ENV.to_h
    ENV.update('PATH' => "#{@pod}/bin:#{ENV.fetch('PATH')}", 'POD' => @pod)
  end

  def teardown
    ENV.replace(@environment)
  end

  private

  def program(name, script)
    File.chmod(0o755, write("bin/#{name}", "#!/bin/bash\n#{script}"))
  end
end
