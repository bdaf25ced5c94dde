# frozen_string_literal: true

require 'open3'
require 'shellwords'

# Whether a host answers ssh, as the front-end and the other hosts of its cluster see it.
class OnepodWitnesses
  SSH = %w[ssh -n -o BatchMode=yes -o ConnectTimeout=10 -o ControlPath=none -o LogLevel=error --].freeze
  # A refused connection, a late greeting and a refused login come from a running kernel, whose guests run too.
  SILENCE = /connect to host .*: (Connection timed out|No route to host)/.freeze
  NO_PATH = /connect to host |Could not resolve/.freeze
  AT_A_TIME = 16
  # Of `enum HostState`.
  OFFLINE = '8'

  def initialize(host, pool)
    @name = host.text('NAME')
    cluster = pool.select { |other| other.text('CLUSTER_ID') == host.text('CLUSTER_ID') }
    @witnesses = cluster.filter_map { |other| other.text('NAME') if other.text('STATE') != OFFLINE } - [@name]
  end

  def confirm_silence
    own = ssh(@name, 'true')
    raise "it is not silent towards the front-end: #{summary(own)}" unless SILENCE.match?(own)

    witness, answer = answers.find { |_, text| !SILENCE.match?(text) }
    raise "it is not silent for #{witness}: #{summary(answer)}" if witness
  end

  # A witness that never reaches the host proves nothing. Only the next host by name is asked, so that a check of all
  # hosts tries each of them once as a witness and once as a target.
  def confirm_contact
    witness = @witnesses.select { |name| name > @name }.min || @witnesses.min
    raise 'its cluster has no other host, which fencing needs as a witness' unless witness

    _, answer = ask(witness)
    raise "the front-end cannot log in to its witness #{witness}. Set a dead host offline" unless answer
    raise "#{witness} does not reach it: #{summary(answer)}" if NO_PATH.match?(answer)
  end

  private

  # Without a quorum, a front-end on the small side of a partition would power the large side off.
  def answers
    quorum = (@witnesses.size / 2) + 1
    found = []
    @witnesses.shuffle.each_slice(AT_A_TIME) do |some|
      found += some.map { |witness| Thread.new { ask(witness) } }.filter_map(&:value)
      return found if found.size >= quorum
    end
    raise "the front-end reaches #{found.size} of the cluster's other hosts, and needs #{quorum}"
  end

  # The witness with the output of its own ssh, or nil if the witness is out of reach.
  def ask(witness)
    answer = ssh(witness, "echo ASKING; #{[*SSH, @name, 'true'].shelljoin} 2>&1; echo ASKED")[/^ASKING(.*)^ASKED/m, 1]
    [witness, answer] if answer
  end

  def summary(output)
    output[/\S.*/]&.strip || 'ssh reports no error'
  end

  def ssh(host, command)
    Open3.capture2e('timeout', '60', *SSH, host, command).first.scrub
  end
end
