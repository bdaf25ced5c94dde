#!/usr/bin/ruby
# frozen_string_literal: true

# An alias for a services.toml that still runs this file. Fencing needs no hook.
puts 'The front-end itself fences dead hosts: see `onepod status`.'
