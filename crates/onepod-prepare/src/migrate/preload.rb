# RUBYOPT loads this file into the vendor's onedb, so that no argument contains the database's password, and any password works.
#
# onedb puts the password into a URL, where a blank becomes a plus (OpenNebula 7.0.2 to 7.4.0, src/onedb/onedb_backend.rb). Here the
# connection gets it unchanged, from a file beside this one that only the user of the process can read. onedb itself gets a placeholder:
# if this file were not loaded, the server would reject it.

# Show progress at once.
$stdout.sync = true
$stderr.sync = true
ENV.delete('RUBYOPT')

module OnepodLogin

    PASSWORD = File.join(__dir__, 'password')

    private

    def connect_db
        options = {
            :adapter  => 'mysql2',
            :host     => @server,
            :port     => Integer(@port),
            :user     => @user,
            :password => File.read(PASSWORD, :encoding => 'UTF-8'),
            :database => @db_name
        }
        options[:encoding] = @encoding unless @encoding.to_s.empty?

        @db = Sequel.connect(options)
    rescue StandardError => e
        raise "Error connecting to DB: #{e.message}"
    end

end

if File.file?(OnepodLogin::PASSWORD)
    TracePoint.new(:end) do |trace|
        if trace.self.is_a?(Class) && trace.self.name == 'BackEndMySQL'
            trace.self.prepend(OnepodLogin)
            trace.disable
        end
    end.enable
end

# After an error, fsck would drop the database with the front-end's lease, and load a dump. Its repairs are transactions and can be
# repeated, so it needs neither. The caller keeps oned stopped, which can leave the lock file that onedb takes for a running oned.
module OnepodRepair

    def backup(*); end

    def restore(*); end

    def one_not_running; end

end

TracePoint.new(:end) do |trace|
    if trace.self.is_a?(Class) && trace.self.name == 'OneDB'
        trace.self.prepend(OnepodRepair) if ARGV.first == 'fsck'
        trace.disable
    end
end.enable
