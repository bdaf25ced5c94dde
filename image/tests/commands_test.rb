# frozen_string_literal: true

require 'open3'
require 'shellwords'
require_relative 'helper'
require_relative '../drivers/guard_remote_commands'
require_relative '../drivers/redact_errors'
require_relative '../drivers/whole_output'

# The guards attach to classes with the vendor's names.
class GenericCommand
  def run(script, input = nil, timeout = nil)
    @call = [script, input]
    @timeout = timeout
    execute
  end
end

# Runs a script.
class LocalCommand < GenericCommand
  def execute = capture3_timeout(@call[0], pgroup: true, stdin_data: @call[1])
end

# Answers with the arguments that ssh would get.
class RemotesCommand
  def self.run(command) = "'#{command}'".shellsplit
end

# Answers with what a host's shell prints.
class SshStreamCommand
  def run(command, input) = Open3.capture2('bash', stdin_data: "#{command}\n#{input}").first
end

# How drivers run scripts.
class CommandsTest < PodTest
  def test_a_busy_driver_loses_no_output
    busy = Array.new(2) { Thread.new { loop { rand } } }
    outputs = Array.new(9) { Thread.new { run_script('echo TOTAL_MB=1; echo é >&2').first(2) } }.map(&:value)
    assert_equal [["TOTAL_MB=1\n", "é\n"]], outputs.uniq
  ensure
    busy.each(&:kill)
  end

  def test_a_lasting_child_neither_holds_nor_hides_the_output
    pid, = Timeout.timeout(60) { run_script('sleep 100 & echo $!') }
    assert_equal 1, Process.kill('TERM', Integer(pid))
  end

  def test_long_input_and_the_exit_code_pass
    output, _, status = run_script('cat; exit 3', 'a' * 3_000_000, 60)
    assert_equal [3_000_000, 3], [output.size, status.exitstatus]
    assert_predicate run_script('true', 'a' * 3_000_000).last, :success?
  end

  def test_a_late_script_is_ended
    assert_raises(Timeout::Error) { run_script('sleep 100; true', nil, 0.1) }
  end

  def test_errors_lose_the_secrets_of_backups
    assert_equal "export RESTIC_PASSWORD=(omitted)\nnext", run_script('cat >&2', "export RESTIC_PASSWORD=a' b\nnext")[1]
  end

  def test_a_remote_command_stays_one_argument
    assert_equal ["script 'two words'"], RemotesCommand.run("script 'two words'")
  end

  def test_a_script_gets_its_whole_input
    assert_equal "a\nEOT\nb\n", SshStreamCommand.new.run("cat << 'EOT' | cat", "a\nEOT\nb\nEOT\n")
  end

  private

  def run_script(...)
    LocalCommand.new.run(...)
  end
end
