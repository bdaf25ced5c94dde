# frozen_string_literal: true

require_relative 'forms'
require_relative 'protected_paths'

# Applies a datastore's RESTRICTED_DIRS to a name that the shell would split or expand. The vendor's check does not
# quote the name (7.0.2 to 7.4.0, check_restricted in libfs.sh).
module OnepodRestrictedDirs
  UNQUOTED = %r{\A(?!.*://).*[ \[]}.freeze
  ALWAYS = %w[/var/lib/one/ /etc/one/].freeze

  # Raises an OnepodRefusal. As in the vendor's check, an entry is the beginning of a path.
  def self.check(path, datastore)
    file = UNQUOTED.match?(path) && OnepodProtectedPaths.real(path) or return
    safe, restricted = %w[SAFE_DIRS RESTRICTED_DIRS].map { |name| datastore.text("TEMPLATE/#{name}").to_s.b.split }
    return if file.start_with?(*safe) || !file.start_with?(*ALWAYS, *restricted)

    raise OnepodRefusal, 'Not allowed to copy an image from this PATH: check RESTRICTED_DIRS of the datastore.'
  end
end
