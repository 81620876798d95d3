# frozen_string_literal: true

# SPDX-License-Identifier: Apache-2.0
#
# A producer of Sidekiq, or the file that a worker requires. ../applications.py describes the
# protocol.
require 'sidekiq'

JOURNAL = File.open(ENV.fetch('JOURNAL'), 'a')
SENTINELS = ENV.fetch('SENTINEL_PORTS').split.map { |port| { host: '127.0.0.1', port: port.to_i } }

def record(*words)
  JOURNAL.syswrite("#{words.join(' ').split.join(' ')}\n")
end

Redis.silence_deprecations = true
Sidekiq.logger.level = Logger::WARN
Sidekiq.redis = { url: 'redis://kv/0', sentinels: SENTINELS, role: :master }

# Records that it has run.
class Finish
  include Sidekiq::Worker

  def perform(task)
    record('done', task)
  end
end

def enqueue(task)
  Finish.perform_async(task)
  record('acknowledged', task)
rescue Redis::BaseError => e
  record('error', e.class, e.message)
  sleep 0.05
  retry
end

unless Sidekiq.server?
  tasks = Queue.new
  Thread.abort_on_exception = true
  4.times { Thread.new { loop { enqueue(tasks.pop) } } }
  $stdin.each_line { |line| tasks << line.to_i }
end
