# frozen_string_literal: true

require 'open3'
require 'shellwords'
require_relative 'forms'

# A path on a host or on the front-end, as the commands of the transfer driver name it: HOST:PATH, or only PATH.
class OnepodPlace
  # A multiplexed connection would not forward the agent.
  FORWARDING = %w[-o ForwardAgent=yes -o ControlMaster=no -o ControlPath=none].freeze
  QUESTIONS = File.read("#{__dir__}/inspect_place.sh").freeze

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

  # The bytes that it takes, or nil if it does not exist. With `created`, the folder of a machine with another STIME
  # does not exist either.
  def size(created: nil)
    facts = ask('measure "$1"; identify_folder "$1"')
    facts['bytes']&.to_i if [nil, created].include?(facts['folder']) || !created
  end

  # Calls functions of inspect_place.sh with the path and the arguments, and returns what they have found.
  def ask(calls, *arguments)
    run("#{QUESTIONS}#{calls}", path, *arguments).scrub.scan(/^onepod (\w+) (.+)$/).to_h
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
