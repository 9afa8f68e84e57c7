import { createHash } from "node:crypto";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import type { K3sFiles } from "../contract/k3s-schemas.ts";

/**
 * A Node script that fakes the parts of K3s that a host can observe: it listens on its port, writes its files, creates
 * tokens, and rejects a wrong one. `MACHINE_ROOT` and `MACHINE_ADDRESS` locate a simulated machine.
 */
const PROGRAM = `#!/usr/bin/env node
const { mkdirSync, readFileSync, writeFileSync } = require("node:fs");
const { createServer } = require("node:net");
const { randomBytes } = require("node:crypto");
const { execFile } = require("node:child_process");
const { DatabaseSync } = require("node:sqlite");
const root = process.env.MACHINE_ROOT ?? "";
const [command] = process.argv.slice(2);
if (command === "token") {
  console.log("K10" + "cd".repeat(32) + "::" + randomBytes(3).toString("hex") + "." + randomBytes(8).toString("hex"));
} else {
  const settings = readFileSync(root + "/etc/rancher/k3s/config.yaml", "utf8");
  if (settings.includes("wrong")) {
    console.log('time="2026-12-01T00:00:00Z" level=fatal msg="token ' + /token: "(.*)"/.exec(settings)[1] + ' is invalid"');
    process.exit(1);
  }
  if (command === "agent") {
    // No server lets it in: K3s keeps trying without ever reporting that it is ready.
    console.log('level=error msg="the server does not accept this node"');
    return setInterval(() => {}, 60_000);
  }
  // Many versions of K3s make this folder although they use SQLite.
  mkdirSync(root + "/var/lib/rancher/k3s/server/db/etcd", { recursive: true });
  const database = new DatabaseSync(root + "/var/lib/rancher/k3s/server/db/state.db");
  database.exec("PRAGMA journal_mode = WAL; CREATE TABLE IF NOT EXISTS kine (name TEXT); INSERT INTO kine VALUES ('row')");
  writeFileSync(root + "/var/lib/rancher/k3s/server/token", "K10" + "cd".repeat(32) + "::server:secret\\n");
  writeFileSync(root + "/etc/rancher/k3s/k3s.yaml", "apiVersion: v1\\nclusters: []\\n");
  const agent = root + "/var/lib/rancher/k3s/agent/";
  mkdirSync(agent, { recursive: true });
  writeFileSync(agent + "kubelet.kubeconfig", "clusters:\\n- cluster:\\n    server: https://127.0.0.1:6443\\n");
  for (const name of ["server-ca.crt", "client-kubelet.crt", "client-kubelet.key"]) writeFileSync(agent + name, name);
  const server = createServer((socket) => socket.on("error", () => {}).end());
  // As root, systemd-notify speaks for the process that calls it.
  const ready = () => process.env.NOTIFY_SOCKET && execFile("systemd-notify", ["READY=1"]);
  server.listen(6443, process.env.MACHINE_ADDRESS, ready);
  process.on("SIGTERM", () => process.exit(0));
}
`;

/** Writes files of a release into a folder, to be installed from there. */
export function writeK3sFiles(folder: string, version: string): K3sFiles {
  const put = (name: string, text: string) => {
    const path = join(folder, name);
    writeFileSync(path, text);
    return { path, sha256: createHash("sha256").update(text).digest("hex") };
  };
  const fileName = `k3s-airgap-images-${version.replaceAll(/\W/g, "-")}.tar.zst`;
  return {
    version,
    program: put(`k3s-${version}`, `${PROGRAM}// ${version}\n`),
    images: { ...put(fileName, `images of ${version}`), fileName },
  };
}
