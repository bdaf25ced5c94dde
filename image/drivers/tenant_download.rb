# frozen_string_literal: true

require_relative 'forms'
require_relative 'image_servers'

# Runs curl for a tenant's URL, with the vendor's options. curl follows no redirect itself, and connects only to the
# addresses that were checked here, whatever DNS answers later. It still chooses and uses a proxy as it always does.
class OnepodTenantDownload
  # Only what curl reads in the same way. The login has no second @, and the host no escapes.
  AUTHORITY = %r{(?:[^/?#@\\\s]*@)?(?<host>[\w.-]+|\[[\h:.]+\])(?::(?<port>\d{1,5})?)?}.freeze
  URL = %r{\A(?<scheme>https?)://#{AUTHORITY}(?:[/?#]|\z)}i.freeze
  PORTS = { 'http' => 80, 'https' => 443 }.freeze
  # curl's own limit.
  MAX_REDIRECTS = 50
  # For a name that only a proxy can resolve. TCP never connects to it.
  NO_ADDRESS = '255.255.255.255'
  # curl or a proxy can take these for addresses.
  NEEDS_NO_DNS = /:|(\A|\.)(localhost|\d+|0x\h*)\.*\z/i.freeze
  REPORT = "%{stderr}\n%{size_download} %{redirect_url}" # rubocop:disable Style/FormatStringToken -- curl's format

  # curl's exit codes.
  WRITE_ERROR = 23
  TOO_MANY_REDIRECTS = 47
  UNTRUSTED_CERTIFICATE = 60

  Attempt = Struct.new(:code, :errors, :bytes, :redirect)

  def initialize(options, servers)
    @options = options
    @servers = servers
  end

  # Returns curl's exit code, or raises an OnepodRefusal.
  def run(url)
    MAX_REDIRECTS.times do
      command = ['curl', *@options, '--globoff', '--max-redirs', '0', *pinned(url), '--url', url]
      attempt = try(command)
      return finish(command, attempt) unless attempt.code == TOO_MANY_REDIRECTS

      url = attempt.redirect
    end
    raise OnepodRefusal, "The server of PATH redirects more than #{MAX_REDIRECTS} times."
  end

  private

  def pinned(url)
    host, port = server_of(url)
    addresses = admitted(host).map { |address| address.include?(':') ? "[#{address}]" : address }.join(',')
    return [] if host.include?(':')

    [host, host.chomp('.')].uniq.flat_map { |name| ['--resolve', "#{name}:#{port}:#{addresses}"] }
  end

  def server_of(url)
    parts = URL.match(url.b) or
      raise OnepodRefusal, 'PATH and its redirects must be http or https URLs with a host name in ASCII.'
    [parts[:host].delete('[]'), parts[:port]&.to_i || PORTS.fetch(parts[:scheme].downcase)]
  end

  def admitted(host)
    addresses = resolve(host)
    return [NO_ADDRESS] if addresses.empty? && !NEEDS_NO_DNS.match?(host)

    addresses.select { |address| @servers.admit?(host, address) }.tap { |open| refuse(host) if open.empty? }
  end

  def resolve(host)
    Addrinfo.getaddrinfo(host, nil, nil, :STREAM).map { |found| found.ip_address[/[^%]+/] }.uniq
  rescue SocketError
    []
  end

  def refuse(host)
    raise OnepodRefusal, "Tenants may not download from #{host}, which has no public address. An administrator can " \
                         'add it to ONEPOD_IMAGE_MIRRORS (imageMirrors of the chart).'
  end

  # Without the vendor's retries, which would also repeat each redirect.
  def try(command)
    reader, writer = IO.pipe
    curl = spawn(*command, '--retry', '0', '--write-out', REPORT, err: writer)
    writer.close
    errors, _, report = reader.read.b.rpartition("\n")
    bytes, redirect = report.split(' ', 2)
    Attempt.new(Process.wait2(curl).last.exitstatus || 1, errors, bytes.to_i, redirect.to_s)
  end

  # A download that has begun cannot start again in a pipe.
  def finish(command, attempt)
    is_final = attempt.bytes.positive? || [0, WRITE_ERROR, UNTRUSTED_CERTIFICATE].include?(attempt.code)
    exec(*command) if !is_final && @options.include?('--retry')
    $stderr.write(attempt.errors)
    attempt.code
  end
end

if $PROGRAM_NAME == __FILE__
  begin
    exit OnepodTenantDownload.new(ARGV[0...-1], OnepodImageServers.of_pod).run(ARGV.last)
  rescue OnepodRefusal => e
    File.write(ENV.fetch('ONEPOD_REFUSAL'), e.message)
    abort e.message
  end
end
