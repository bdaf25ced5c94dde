# frozen_string_literal: true

# Shared by the simulated Ruby servers: an HTTP server on plain sockets, XML-RPC calls to oned as a user or as serveradmin on
# behalf of one, and the fixed duration of a stop. Uses only the standard library, so they start without RubyGems.

require 'socket'
require 'stringio'
require 'yaml'

# Most starts need none of these, and loading them would double the processor time of a start.
autoload :FileUtils, 'fileutils'
autoload :IPAddr, 'ipaddr'
autoload :JSON, 'json'
autoload :Net, 'net/http'
autoload :OpenSSL, 'openssl'
autoload :URI, 'uri'

module Cloud

    LOCATION = ENV['ONE_LOCATION'].to_s
    ETC = LOCATION.empty? ? '/etc/one' : "#{LOCATION}/etc"
    VAR = LOCATION.empty? ? '/var/lib/one' : "#{LOCATION}/var"
    LOG = LOCATION.empty? ? '/var/log/one' : "#{LOCATION}/var"

    module_function

    def configuration(name)
        YAML.safe_load(File.read("#{ETC}/#{name}"), :permitted_classes => [Symbol])
    end

    # serveradmin and its secret, from the file that oned wrote at its first start; exits like the real servers without it
    def secret(name, prefix = 'Error initializing authentication system: ')
        File.read("#{VAR}/.one/#{name}").lines.first.strip.split(':', 2)
    rescue StandardError => e
        warn "#{prefix}#{e.message}"
        exit(-1)
    end

    def log(name)
        File.open("#{LOG}/#{name}.log", 'a').tap {|log| log.sync = true }
    end

    def scaled(seconds)
        file = '/usr/lib/onesim/time-scale'
        factor = ENV['ONESIM_TIME_SCALE'] || (File.read(file) if File.exist?(file)) || '1'
        seconds * factor.to_f
    end

    # The session of serveradmin for another user: AES-256-CBC with the secret's digest as key
    def token_for(user, auth)
        server, password = auth
        key = OpenSSL::Digest::SHA256.hexdigest(password)
        cipher = OpenSSL::Cipher.new('aes-256-cbc').encrypt
        cipher.key = key[0, 32]
        cipher.iv = key[0, 16]
        sealed = cipher.update("#{server}:#{user}:#{Time.now.to_i + 300}") + cipher.final
        "#{server}:#{user}:#{[sealed].pack('m0')}"
    end

    # Returns [success, value or text]; raises when oned does not answer
    def call(endpoint, method, *parameters)
        values = parameters.map do |p|
            typed = p.is_a?(Integer) ? "<i4>#{p}</i4>" : "<string>#{escape(p)}</string>"
            "<param><value>#{typed}</value></param>"
        end
        body = "<?xml version=\"1.0\"?><methodCall><methodName>#{method}</methodName>" \
               "<params>#{values.join}</params></methodCall>"
        answer = Net::HTTP.post(URI.parse(endpoint), body, 'Content-Type' => 'text/xml').body
        [answer.include?('<boolean>1</boolean>'), unescape(answer[%r{<string>(.*?)</string>}m, 1].to_s)]
    end

    def escape(text)
        text.gsub('&', '&amp;').gsub('<', '&lt;').gsub('>', '&gt;')
    end

    def unescape(text)
        text.gsub('&lt;', '<').gsub('&gt;', '>').gsub('&amp;', '&')
    end

    # A whole server with users and no objects: OneForm and OneKS. Its log has the given format. The optional block returns the
    # reason why the server cannot start.
    def service(conf, name, host, port, form)
        secret("#{name}_auth")
        log = log(name)
        say = ->(severity, text) { log.puts format(form, stamp, severity, text) }
        if block_given? && (reason = yield)
            say.call('E', "Server initialization failed: #{reason}")
            exit(1)
        end
        say.call('I', 'Starting server')
        application = Sinatra::Base.new(conf)
        serve(host, port, 2.0, log, say) do |method, path, headers, body|
            status, _, parts = application.call('REQUEST_METHOD' => method, 'PATH_INFO' => path, 'headers' => headers,
                                                'rack.input' => StringIO.new(body.to_s))
            [status, 'application/json', parts.join]
        end
    end

    def stamp
        Time.now.strftime('%a %b %d %H:%M:%S %Y')
    end

    def release
        file = '/usr/lib/onesim/release'
        ENV['ONESIM_RELEASE'] || (File.read(file).strip if File.exist?(file)) || '7.0.0'
    end

    # Hosts that Sinatra 4.1 permits in its environment `development` (Rack::Protection::HostAuthorization); nil if it permits
    # all: in any other environment, and since 7.4, whose servers configure that.
    def permitted_hosts
        environment = ENV['APP_ENV'] || ENV['RACK_ENV'] || 'development'
        return if environment != 'development' || release.start_with?('7.4')

        lambda do |authority|
            host = authority.to_s.sub(/:\d+\z/, '').downcase
            next true if host == 'localhost' || host.match?(/\A[a-z0-9\-][a-z0-9\-.]*\.(localhost|test)\z/)

            begin
                IPAddr.new(host) && true
            rescue IPAddr::Error
                false
            end
        end
    end

    # Checks the request's Host, and the original one that a proxy reports.
    def host_permitted?(headers)
        permitted = permitted_hosts
        return true if permitted.nil?

        forwarded = headers['x-forwarded-host'].to_s.split(/,\s?/).last
        permitted.call(headers['host']) && (forwarded.nil? || permitted.call(forwarded))
    end

    # Serves until SIGTERM. The block gets method, path and headers and returns [status, type, body]. Each answer is a line in the
    # log in the format of Rack::CommonLogger, written by `say` with a severity and a text.
    def serve(host, port, stop_seconds, log, say = nil)
        say ||= ->(severity, text) { log.puts "#{stamp} [#{severity}]: #{text}" }
        server = TCPServer.new(host, port)
        stopping = Queue.new
        %w[TERM INT].each {|name| Signal.trap(name) { stopping << name } }
        log.puts "== Listening on #{host}:#{port}"
        log.flush
        Thread.new do
            loop do
                client = server.accept
                Thread.new do
                    answer(client, say) {|*request| yield(*request) }
                rescue SystemCallError, IOError
                    nil
                ensure
                    client.close
                end
            end
        end
        stopping.pop
        sleep scaled(stop_seconds)
        log.puts '== Stopped'
        exit!(0)
    end

    REASONS = { 200 => 'OK', 400 => 'Bad Request', 401 => 'Unauthorized', 403 => 'Forbidden',
                404 => 'Not Found', 405 => 'Method Not Allowed', 500 => 'Internal Server Error' }.freeze

    def answer(client, say)
        began = Process.clock_gettime(Process::CLOCK_MONOTONIC)
        method, path, version = client.gets.to_s.split
        return if path.nil?

        headers = {}
        while (line = client.gets) && !line.strip.empty?
            name, value = line.split(':', 2)
            headers[name.downcase] = value.to_s.strip
        end
        content = client.read(headers['content-length'].to_i) if headers['content-length']
        permitted = host_permitted?(headers)
        status, type, body =
            begin
                permitted ? yield(method, path.split('?').first, headers, content) : [403, 'text/plain', 'Host not permitted']
            rescue StandardError => e
                [500, 'text/plain', e.message]
            end
        # The protection refuses a request before the logger sees it.
        if permitted
            took = Process.clock_gettime(Process::CLOCK_MONOTONIC) - began
            say.call('I', format('%s - - [%s] "%s %s %s" %d %s %0.4f', client.peeraddr(false).last,
                                 Time.now.strftime('%d/%b/%Y:%H:%M:%S %z'), method, path, version, status,
                                 body.empty? ? '-' : body.bytesize, took))
        end
        extra = status == 401 ? "WWW-Authenticate: Basic realm=\"Restricted Area\"\r\n" : ''
        client.write "HTTP/1.1 #{status} #{REASONS[status]}\r\nContent-Type: #{type}\r\n#{extra}" \
                     "Content-Length: #{body.bytesize}\r\nConnection: close\r\n\r\n#{body}"
    end

    # Returns [user, password] of basic authentication
    def basic(headers)
        kind, value = headers['authorization'].to_s.split
        return unless kind == 'Basic'

        value.to_s.unpack1('m').split(':', 2)
    end

end

module Sinatra
    # The class through which the real OneForm and OneKS answer each request, with the interface of Rack.
    class Base
        def initialize(conf)
            @conf = conf
        end

        def call(env)
            user, password = Cloud.basic(env['headers'])
            known = user && Cloud.call(@conf[:one_xmlrpc], 'one.user.info', "#{user}:#{password}", -1).first
            known ? [200, {}, ['[]']] : [401, {}, ['{"message":"Not authorized"}']]
        end
    end
end
