# frozen_string_literal: true

require_relative 'when_defined'

# OneFlow, OneForm and OneKS act for a user as serveradmin, who may name any group. This keeps them to the user's own.
module OnepodGuardLoginGroup
  NO_GROUP = '-1'

  # The result is NAME or NAME:GROUP, or nil for a refusal (7.0.2 to 7.4.0, OpenNebulaCloudAuth.rb).
  def auth(*)
    login = super
    name, group = login&.split(':', 2)
    return login if group.nil? || group == NO_GROUP

    user = OpenNebula::User.new_with_id(OpenNebula::User::SELF, client(name))
    login if !OpenNebula.is_error?(user.info) && user.groups.map(&:to_s).include?(group)
  end
end

OnepodWhenDefined.of('CloudAuth') { |authentication| authentication.prepend(OnepodGuardLoginGroup) }
