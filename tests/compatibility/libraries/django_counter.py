# SPDX-License-Identifier: Apache-2.0
"""Threads increment one counter in Django's cache, through django-redis."""

from django.conf import settings
from django.core.cache import cache
from driver import MASTER_NAME, SENTINELS, perform_tasks, record, retry

settings.configure(
    DJANGO_REDIS_CONNECTION_FACTORY="django_redis.pool.SentinelConnectionFactory",
    CACHES={
        "default": {
            "BACKEND": "django_redis.cache.RedisCache",
            "LOCATION": f"redis://{MASTER_NAME}/1",
            "OPTIONS": {"SENTINELS": SENTINELS},
        }
    },
)
retry(lambda: cache.add("visits", 0, timeout=None))
perform_tasks(lambda _task: record("counted", cache.incr("visits")))
