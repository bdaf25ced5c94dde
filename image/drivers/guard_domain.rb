# frozen_string_literal: true

require_relative 'api'
require_relative 'forms'
require_relative 'when_defined'

# Refuses to boot a machine whose attributes are not plain values in libvirt's XML, where oned writes them without
# escaping (7.0.2 to 7.4.0, LibVirtDriverKVM.cc). Only administrators set RAW/DATA, which is XML on purpose.
module OnepodGuardDomain
  SECTIONS = %w[CPU_MODEL DISK FEATURES GRAPHICS INPUT IOMMU MEMORY_ENCRYPTION NIC NUMA_NODE OS PCI TOPOLOGY TPM
                VIDEO].freeze
  VALUE = OnepodForm.new(/[^'"<]*/, 'text without quotes and <')
  # oned puts these into a CDATA section, or leaves them out.
  FREE_NAMES = /\A(KERNEL_CMD|DESCRIPTION|(CLASS|DEVICE|VENDOR)_NAME)\z/.freeze
  FREE_TEXT = OnepodForm.new(/(?!.*\]\]>).*/m, 'text without ]]>')
  # These two are XML too, which must stay inside the element that oned opens for it.
  FRAGMENTS = %w[HYPERV_OPTIONS SPICE_OPTIONS].freeze
  # That element is the list of devices for SPICE_OPTIONS, so it has only devices that need nothing of the host.
  SPICE_DEVICES = %w[acceleration address codec controller input master model redirfilter resolution sound target usbdev
                     video].freeze
  SPICE_CHANNELS = %w[channel redirdev smartcard].freeze

  class << self
    def check(machine)
      SECTIONS.each do |section|
        machine.each_element("TEMPLATE/#{section}/*") do |attribute|
          (FREE_NAMES.match?(attribute.name) ? FREE_TEXT : VALUE).check("#{section}/#{attribute.name}", text(attribute))
        end
      end
      FRAGMENTS.each { |name| machine.each_element("TEMPLATE/#{name}") { |part| check_fragment(part, machine) } }
    end

    private

    def text(attribute)
      attribute.texts.map(&:value).join
    end

    def check_fragment(attribute, machine)
      elements = elements_of(text(attribute))
      return if elements && (attribute.name != 'SPICE_OPTIONS' || elements.all? { |element| for_spice?(element) })
      return if OnepodApi.persist { OnepodApi.of_administrator?(machine) }

      raise OnepodRefusal, "#{attribute.name} must be well-formed XML with only these options. An administrator can " \
                           'put other devices into RAW/DATA.'
    end

    def elements_of(xml)
      REXML::Document.new("<onepod>#{xml}</onepod>").get_elements('onepod//*') unless xml.match?(/<[!?]|onepod/)
    rescue REXML::ParseException
      nil
    end

    def for_spice?(element)
      SPICE_DEVICES.include?(element.name) || (SPICE_CHANNELS.include?(element.name) && element['type'] == 'spicevmc')
    end
  end

  def deploy(id, request)
    OnepodGuardDomain.check(decode(request).elements['VM'])
  rescue StandardError => e
    send_message('DEPLOY', 'FAILURE', id, e.message[/.*/])
  else
    super
  end
end

OnepodWhenDefined.of('ExecDriver') { |driver| driver.prepend(OnepodGuardDomain) }
