// SPDX-License-Identifier: Apache-2.0
//
// The part of redlock 4 that redlock_lock.cjs uses. The package has no declarations.
declare module 'redlock' {
  class Redlock {
    constructor(clients: unknown[], options: Record<string, number>);
    lock(name: string, ttl: number): Promise<{ expiration: number; unlock(): Promise<void> }>;
  }
  export = Redlock;
}
