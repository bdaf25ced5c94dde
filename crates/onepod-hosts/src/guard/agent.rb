# frozen_string_literal: true

# Ruby loads this into the vendor's monitoring agent on a hypervisor (im/lib/monitord_client.rb, 7.0.2 to 7.4.0).
require 'fileutils'
require 'openssl'
require 'socket'

# Adds a second line to what a socket sends: the host's name, and the first line's signature (ownership/reports.rs).
module OnepodSignature
  # Its second line is the host's key, which a front-end may replace while the agent runs.
  RECORD = File.join(__dir__, 'owner')

  def self.of(report)
    key = File.readlines(RECORD, chomp: true)[1]
    [OpenSSL::HMAC.digest('SHA256', key, report)].pack('m0') if key
  rescue StandardError
    # The front-end notices an unsigned report, and sends the key again.
    nil
  end

  # The agent's arguments are the driver, the host's id and the host's name.
  def send(report, *rest)
    super("#{report}\n#{[ARGV[2], OnepodSignature.of(report)].compact.join(' ')}", *rest)
  end
end

# Signs the agent's reports, and notes since when nobody listens at the front-end's address.
module OnepodAgent
  # By its age, a restored front-end knows at once that the host's manager is gone.
  NOTE = File.join(__dir__, 'unanswered')
  PAUSE_SECONDS = 15
  CONNECT_SECONDS = 5

  def initialize(address, port, *)
    super
    [TCPSocket, UDPSocket].each { |socket| socket.prepend(OnepodSignature) }
    Thread.new do
      loop do
        note_contact(address, port)
        sleep PAUSE_SECONDS
      end
    end
  end

  private

  def note_contact(address, port)
    if listens?(address, port)
      FileUtils.rm_f(NOTE)
    elsif !File.exist?(NOTE)
      FileUtils.touch(NOTE)
    end
  rescue SystemCallError
    # Without the note, a restored front-end only waits longer.
    nil
  end

  def listens?(address, port)
    Socket.tcp(address, port, connect_timeout: CONNECT_SECONDS) { true }
  rescue StandardError
    false
  end
end

# The vendor's file adds its methods to this class.
class MonitorClient
  prepend OnepodAgent
end

# The probes do not need this file.
ENV['RUBYOPT'] = ENV['RUBYOPT'].to_s.sub(" -r#{__FILE__}", '')
