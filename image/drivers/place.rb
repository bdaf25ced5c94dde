# frozen_string_literal: true

require 'open3'
require 'shellwords'
require_relative 'forms'

# A path on a host or on the front-end, as the commands of the transfer driver name it: HOST:PATH, or only PATH.
class OnepodPlace
  # A multiplexed connection would not forward the agent.
  FORWARDING = %w[-o ForwardAgent=yes -o ControlMaster=no -o ControlPath=none].freeze
  # A disk's snapshots lie beside it. An unreadable folder is an error, and not a missing one.
  MEASURE = <<~'SH'
    set -o pipefail
    if ! error=$(LC_ALL=C ls -d "$1" 2>&1); then
      [[ $error == *'No such file'* ]] && exit
      echo "$error" >&2
      exit 1
    fi
    [[ -e $1.snap ]] && set -- "$1" "$1.snap"
    du --summarize --total --block-size=1 "$@" | tail --lines=1
  SH

  attr_reader :host, :path

  # `front_end` is the name by which hosts reach the front-end.
  def initialize(word, front_end)
    host, path = word.start_with?('/') ? [front_end, word] : word.split(':', 2)
    @host = host
    @path = File.expand_path(path, '/')
    @is_local = host == front_end
  end

  def local?
    @is_local
  end

  def to_s
    "#{host}:#{path}"
  end

  # The bytes that it takes, or nil if it does not exist.
  def size
    run(MEASURE, path)[/\A\d+/]&.to_i
  end

  # Runs a script of bash on this machine, and returns its output. Raises an OnepodRefusal with its errors.
  def run(script, *arguments, forward_agent: false)
    command = ['bash', '-c', script, 'onepod', *arguments.map(&:to_s)]
    command = ['ssh', *(FORWARDING if forward_agent), host, command.shelljoin] unless local?
    output, errors, status = Open3.capture3(*command)
    raise OnepodRefusal, "#{host}: #{errors.scrub.lines.last(3).join.split.join(' ')}" unless status.success?

    output
  end
end
