#!/usr/bin/ruby --disable-gems
# frozen_string_literal: true

# A simulated OneForm (releases 7.2 and later): it authenticates users of oned, who have no provisions. Like the real one, it
# replaces the IPAM scripts of the remotes by links to those of its drivers.

require(ENV['ONESIM_CLOUD'] || '/usr/lib/onesim/cloud.rb')

Dir.glob('/usr/lib/one/oneform/drivers/*/ipam/*').each do |script|
    link = File.join(Cloud::VAR, 'remotes', 'ipam', script.split('/')[-3], File.basename(script))
    FileUtils.mkdir_p(File.dirname(link))
    FileUtils.rm_f(link)
    FileUtils.ln_s(script, link)
end

conf = Cloud.configuration('oneform-server.conf')
Cloud.service(conf, 'oneform', conf[:host], conf[:port], '%s [%s] [LOG]: %s')
