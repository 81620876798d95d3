# SPDX-License-Identifier: Apache-2.0
apiVersion: v2
name: parley
description: A replicated, linearizable key-value store for Redis clients
type: application
version: 0.6.0
appVersion: 0.6.0
kubeVersion: ">= 1.25.0-0"
