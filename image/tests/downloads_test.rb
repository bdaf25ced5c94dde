# frozen_string_literal: true

require 'open3'
require 'openssl'
require_relative 'helper'
require_relative '../drivers/tenant_download'

# Which servers an image's URL reaches. The mirror is 127.0.0.1, and 127.0.0.2 stands for the cluster.
class DownloadsTest < PodTest
  OPTIONS = %w[--fail -sS -L --retry 3 --retry-all-errors].freeze
  REFUSAL = 'ONEPOD_IMAGE_MIRRORS'

  def test_only_public_addresses_and_mirrors_are_admitted
    servers = OnepodImageServers.new(%w[Mirror.svc 10.1.0.0/24 fd00::5], [IPAddr.new('2001:db8:1::/64')])
    { %w[192.0.2.1 2001:db8::1 10.1.0.9 fd00::5 ::ffff:10.1.0.9 64:ff9b::192.0.2.1] => true,
      %w[127.0.0.1 0.0.0.0 169.254.169.254 168.63.129.16 100.100.100.200 10.96.0.1 172.17.0.1 192.168.0.1 :: ::1 fe80::1
         fd00:ec2::254 ::ffff:127.0.0.1 64:ff9b::10.0.0.1 2002:7f00:1:: 2001:db8:1::7] => false }.each do |list, open|
      list.each { |address| assert_equal open, servers.admit?('other.svc', address), address }
    end
    assert servers.admit?('mirror.svc.', '10.96.0.1')
  end

  def test_each_redirect_is_checked
    closed = serve('127.0.0.2') { 'secret' }
    mirror = serve('127.0.0.1') { |path| { '/a' => [302, '/b'], '/b' => 'disk', '/c' => [302, closed] }[path] }
    assert_equal 'disk', download("#{mirror}/a")
    assert_includes download("#{mirror}/c"), REFUSAL
    assert_equal %w[/a /b /c], @requests
  end

  def test_every_spelling_of_an_address_is_checked
    port = serve('127.0.0.2') { 'secret' }[/\d+\z/]
    %w[127.0.0.2 127.2 0x7f000002 2130706434 127.0.0.2. [::ffff:127.0.0.2] 127.0.0.1@127.0.0.2].each do |host|
      assert_includes download("http://#{host}:#{port}/"), REFUSAL, host
    end
    %w[http://%31%32%37.0.0.2/ http://{127.0.0.2,a}/ http://a@b@127.0.0.2/ ftp://127.0.0.1/].each do |url|
      assert_includes download(url), 'must be http or https URLs', url
    end
    assert_empty @requests
  end

  # curl would not find this name by itself.
  def test_curl_connects_to_the_address_that_was_checked
    port = serve('127.0.0.1') { 'disk' }[/\d+\z/]
    assert_equal 'disk', download("http://images.invalid:#{port}/", %w[127.0.0.2 127.0.0.1])
  end

  def test_a_proxy_gets_the_names_that_only_it_resolves
    ENV.update('http_proxy' => serve('127.0.0.2') { 'disk' }, 'no_proxy' => '', 'NO_PROXY' => '')
    assert_equal 'disk', download('http://images.invalid/a', [])
    assert_includes download('http://images.invalid/b', ['10.0.0.1']), REFUSAL
    assert_equal ['http://images.invalid/a'], @requests
  end

  def test_certificates_are_verified_for_administrators_too
    url = serve('127.0.0.1', tls) { 'disk' }
    script = write('downloader.sh', "curl -sS -k -L #{url}")
    variables = { 'BASH_ENV' => "#{IMAGE}/drivers/guard_downloads.sh", 'ONEPOD_ANY_SERVER' => 'yes',
                  'ONEPOD_REFUSAL' => write('refusal') }
    assert_empty Open3.capture3(variables, 'bash', script).first
    assert_includes File.read("#{@pod}/refusal"), 'extraCAs'
    assert_equal 'disk', Open3.capture3(variables.merge('CURL_CA_BUNDLE' => "#{@pod}/ca"), 'bash', script).first
  end

  def setup
    super
    @requests = []
    @servers = []
    @environment = ENV.to_h
    ENV['no_proxy'] = '*'
  end

  def teardown
    @servers.each(&:kill)
    ENV.replace(@environment)
  end

  private

  def download(url, addresses = nil)
    download = OnepodTenantDownload.new([*OPTIONS, '-o', write('image')], OnepodImageServers.new(['127.0.0.1'], []))
    download.define_singleton_method(:resolve) { |host| addresses || look_up_number(host) }
    download.define_singleton_method(:look_up_number) do |host|
      Addrinfo.getaddrinfo(host, nil, nil, :STREAM, nil, Socket::AI_NUMERICHOST).map(&:ip_address)
    rescue SocketError
      []
    end
    verdict { return download.run(url).then { File.read("#{@pod}/image") } }
  end

  # The block turns a path into a body, or into the status and the target of a redirect.
  def serve(address, context = nil, &content)
    socket = TCPServer.new(address, 0)
    server = context ? OpenSSL::SSL::SSLServer.new(socket, context) : socket
    @servers << Thread.new { loop { answer(server, content) } }
    "http#{'s' if context}://#{address}:#{socket.addr[1]}"
  end

  def answer(server, content)
    client = server.accept
    @requests << client.readline("\r\n\r\n").split[1]
    body = content.call(@requests.last)
    head, body = body.is_a?(Array) ? ["#{body.first} Found\r\nLocation: #{body.last}", 'moved'] : ['200 OK', body]
    client.write("HTTP/1.0 #{head}\r\nContent-Length: #{body.size}\r\n\r\n#{body}")
  rescue OpenSSL::SSL::SSLError, EOFError, SystemCallError
    nil
  ensure
    client&.close
  end

  def tls
    system(*%W[openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=test -keyout #{@pod}/key
               -out #{@pod}/ca -addext subjectAltName=IP:127.0.0.1], err: File::NULL, exception: true)
    OpenSSL::SSL::SSLContext.new.tap do |context|
      context.cert = OpenSSL::X509::Certificate.new(File.read("#{@pod}/ca"))
      context.key = OpenSSL::PKey.read(File.read("#{@pod}/key"))
    end
  end
end
