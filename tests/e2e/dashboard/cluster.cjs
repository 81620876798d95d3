// SPDX-License-Identifier: Apache-2.0
//
// A deployment of configs/ as real processes, on free ports and in a temporary folder.
'use strict';
const { execFile, spawn } = require('node:child_process');
const { once } = require('node:events');
const fs = require('node:fs');
const net = require('node:net');
const os = require('node:os');
const path = require('node:path');

const source = path.resolve(__dirname, '../../..');
const parley = path.join(process.env['PARLEY_BUILD'] ?? 'build', 'bin/parley_node');

/** @param {number} count */
async function freePorts(count) {
  const servers = Array.from({ length: count }, () => net.createServer().listen(0, '127.0.0.1'));
  await Promise.all(servers.map((server) => once(server, 'listening')));
  const ports = servers.map((server) => /** @type {net.AddressInfo} */ (server.address()).port);
  await Promise.all(servers.map((server) => once(server.close(), 'close')));
  return ports;
}

class Cluster {
  folder = fs.mkdtempSync(path.join(os.tmpdir(), 'parley_dashboard.'));
  file = path.join(this.folder, 'deployment.toml');
  /** @type {import('node:child_process').ChildProcess[]} */
  children = [];
  /** @type {Map<string, import('node:child_process').ChildProcess>} */
  processes = new Map();

  /**
   * @param {import('node:test').TestContext} test The cluster ends with it.
   * @param {string} name A file of configs/.
   * @param {(text: string) => string} [edit]
   */
  static async create(test, name, edit = (text) => text) {
    const cluster = new Cluster();
    test.after(() => cluster.destroy());
    const address = /127\.0\.0\.1:\d+/g;
    // With `founding`, the nodes need no `parley apply --found`, however a test starts them.
    const text = edit(fs.readFileSync(path.join(source, 'configs', name), 'utf8')
      .replace(/^data_dir = .*$/m, 'data_dir = "data"\nfounding = "all"')
      .replaceAll('"../', `"${source}/`));
    const ports = await freePorts(text.match(address)?.length ?? 0);
    fs.writeFileSync(cluster.file, text.replace(address, () => `127.0.0.1:${ports.pop()}`));
    await cluster.run('keys', 'gen', cluster.file);
    return cluster;
  }

  /** @param {string} node @param {'metrics' | 'resp'} key */
  port(node, key) {
    const line = new RegExp(`^${node} = .*${key} = "127.0.0.1:(\\d+)"`, 'm');
    return String(fs.readFileSync(this.file, 'utf8').match(line)?.[1]);
  }

  /** @param {string} node */
  url(node) {
    return `http://127.0.0.1:${this.port(node, 'metrics')}`;
  }

  /** @param {string} program @param {string[]} words */
  spawn(program, words) {
    const child = spawn(program, words, { stdio: ['ignore', 'ignore', 'pipe'] });
    child.stderr.on('data', (text) => {
      if (/warning|error/.test(String(text))) process.stderr.write(text);
    });
    this.children.push(child);
    return child;
  }

  /** Starts one process for these nodes, or for all of them. @param {...string} nodes */
  start(...nodes) {
    const options = nodes.flatMap((node) => ['--node', node]);
    const child = this.spawn(parley, ['run', this.file, ...options]);
    for (const node of nodes) this.processes.set(node, child);
  }

  /**
   * Starts a node with its own file, in which the peer's address leads to a server that is silent.
   * @param {import('node:test').TestContext} test @param {string} node @param {string} peer
   */
  async startWithoutLink(test, node, peer) {
    const sink = net.createServer((socket) => socket.on('error', () => socket.destroy()).resume());
    await once(sink.listen(0, '127.0.0.1'), 'listening');
    test.after(() => sink.close());
    const { port } = /** @type {net.AddressInfo} */ (sink.address());
    const file = path.join(this.folder, `${node}.toml`);
    fs.writeFileSync(file, fs.readFileSync(this.file, 'utf8')
      .replace(new RegExp(`(?<=^${peer} = { address = "127.0.0.1:)\\d+`, 'm'), String(port)));
    this.processes.set(node, this.spawn(parley, ['run', file, '--node', node]));
  }

  /** Starts `parley monitor up`. Prometheus ends with it. */
  async monitor(options = ['--out', path.join(this.folder, 'monitor')]) {
    const port = String((await freePorts(1))[0]);
    this.processes.set('monitor', this.spawn(path.join(parley, '../parley'),
      ['monitor', 'up', this.file, '--port', port, ...options]));
    return `http://127.0.0.1:${port}`;
  }

  /** Runs `parley monitor config`, and returns its folder. */
  async monitoringFiles() {
    const out = path.join(this.folder, 'monitor');
    await once(this.spawn(path.join(parley, '../parley'),
      ['monitor', 'config', this.file, '--out', out]), 'exit');
    return out;
  }

  /** Starts Prometheus as its administrator would. @param {string} [file] Its configuration. */
  async ownPrometheus(file) {
    const config = file ?? `${await this.monitoringFiles()}/prometheus.yml`;
    const address = `127.0.0.1:${(await freePorts(1))[0]}`;
    this.processes.set('prometheus', this.spawn('prometheus', [`--config.file=${config}`,
      `--storage.tsdb.path=${config}.data`, `--web.listen-address=${address}`]));
    return `http://${address}`;
  }

  /** @param {string} node @param {NodeJS.Signals} signal */
  signal(node, signal) {
    this.processes.get(node)?.kill(signal);
  }

  /** @param {...string} words @returns {Promise<string>} */
  run(...words) {
    return new Promise((resolve, reject) => {
      execFile(parley, words, (error, output) => (error ? reject(error) : resolve(output)));
    });
  }

  async destroy() {
    const running = this.children.filter((child) => child.kill('SIGKILL'));
    await Promise.all(running.map((child) => once(child, 'exit')));
    fs.rmSync(this.folder, { recursive: true, force: true, maxRetries: 10 });
  }
}

exports.Cluster = Cluster;
exports.freePorts = freePorts;
