# frozen_string_literal: true

# The part of check_guards.rb for code that cannot be tried without oned: it fails the image's build unless the vendor's
# files still have the classes and methods that this code attaches to.
module OnepodCheckSources
  # Our file, the vendor's file below /usr/lib/one, and what that must contain.
  EXPECTED = [
    ['record_grants.rb', 'mads/one_hm.rb', 'class HookManagerDriver < OpenNebulaDriver'],
    ['whole_output.rb', 'ruby/CommandManager.rb', 'def capture3_timeout(*cmd)'],
    ['service_lock.rb', 'oneflow/lib/ServiceAutoScaler.rb', 'class ServiceAutoScaler', 'def start', 'sleep(@interval)'],
    ['service_lock.rb', 'ruby/opennebula/flow/service_pool.rb', 'class ServicePool', 'def get(service_id,']
  ].freeze

  def self.run
    EXPECTED.each do |ours, theirs, *texts|
      source = File.binread("/usr/lib/one/#{theirs}")
      missing = texts.find { |text| !source.include?(text) } or next
      abort "#{ours} does not attach to this release of OpenNebula, and must be adapted: #{theirs} lacks `#{missing}`"
    end
  end
end
