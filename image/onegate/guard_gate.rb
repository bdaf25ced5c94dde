# frozen_string_literal: true

# OneGate acts as the owner of the guest that asks, on the machines that the guest's service lists. If somebody else
# owns the service and so writes that list, the guest reaches only the machines that name the service themselves.
#
# Sinatra makes an object for each request, and each route reads the asking guest first.
module OnepodGuardGate
  def get_service(*)
    super.tap { |answer| @onepod_service = JSON.parse(answer)['DOCUMENT'] }
  end

  def get_vm(*)
    vm = super
    @onepod_user ||= vm['UID']
    service = @onepod_service
    return vm if !service || service['UID'] == @onepod_user || service['ID'] == vm['USER_TEMPLATE/SERVICE_ID']

    halt 403, "VM #{vm['ID']} does not belong to service #{service['ID']}."
  end
end

OnepodWhenDefined.of('Sinatra::Application') { |application| application.prepend(OnepodGuardGate) }
