import { mkdirSync, readdirSync, readFileSync, statSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { DatabaseSync } from "node:sqlite";
import { startSimulatedMachine } from "@pi-controller/hosts/testing";
import { describe, expect, it, onTestFinished } from "vitest";
import { installerUnit } from "../testing/foreign-unit.ts";
import { k3sActions } from "./index.ts";

const UNITS = "/etc/systemd/system";
const CONFIG = "/etc/rancher/k3s/config.yaml";
const DATA = "/var/lib/rancher/k3s";
const SECRET = "hunter2-hunter2";
type Files = Record<string, string>;

const unit = (name: string, args: string[], folder?: string) => ({
  [`${UNITS}/${name}.service`]: installerUnit(name, args, folder),
});
const joined = (data = DATA, authority = "first") => ({
  [`${data}/agent/server-ca.crt`]: authority,
  [`${data}/agent/kubelet.kubeconfig`]: "clusters:\n- cluster:\n    server: https://127.0.0.1:6443\n",
  [`${data}/server/tls/client-admin.crt`]: "admin certificate",
  [`${data}/server/tls/client-admin.key`]: "admin key",
  [`${data}/server/token`]: SECRET,
});

async function machineWith(files: Files) {
  const machine = await startSimulatedMachine([k3sActions]);
  onTestFinished(() => machine.stop());
  for (const [path, text] of Object.entries(files)) await machine.put(path, text);
  const k3s = machine.rootClient(k3sActions);
  const adopt = async () => k3s.adoptK3s((await k3s.inspectForeignK3s())?.authority ?? "");
  const allFiles = () =>
    readdirSync(machine.root, { recursive: true, encoding: "utf8" })
      .filter((path) => statSync(join(machine.root, path), { throwIfNoEntry: false })?.isFile())
      .map((path) => `${path} ${readFileSync(join(machine.root, path), "base64")}`)
      .toSorted();
  return { ...machine, k3s, adopt, allFiles };
}

const JOINED = { authority: expect.stringMatching(/^[0-9a-f]{64}$/) };
const LAYOUTS: Record<string, [Files, object]> = {
  "install.sh's server": [
    { ...unit("k3s", ["server"]), ...joined() },
    {
      unit: "k3s.service",
      role: "server",
      datastore: "sqlite",
      apiPort: 6443,
      hasDefaultVolumes: true,
      specialSettings: [],
    },
  ],
  "install.sh's agent, with its token in the environment": [
    {
      ...unit("k3s-agent", ["agent"]),
      ...joined(),
      [`${UNITS}/k3s-agent.service.env`]: `K3S_TOKEN='${SECRET}'\n`,
    },
    { unit: "k3s-agent.service", role: "agent" },
  ],
  "INSTALL_K3S_NAME and INSTALL_K3S_BIN_DIR, with a quote in the data folder": [
    { ...unit("k3s-lab", ["server", "-d", "/mnt/ada's ssd"], "/opt/bin"), ...joined("/mnt/ada's ssd") },
    { unit: "k3s-lab.service", hasDefaultVolumes: false },
  ],
  "k3sup's server with etcd": [
    {
      ...unit("k3s", ["server", "--cluster-init", "--tls-san", "pi.lan", "--disable", "servicelb,traefik"]),
      ...joined(),
      [`${DATA}/server/db/etcd/member/wal/0.wal`]: "",
    },
    { datastore: "etcd", tlsNames: ["pi.lan"], disable: ["servicelb", "traefik"] },
  ],
  "k3sup's server with an external datastore": [
    { ...unit("k3s", ["server", "--datastore-endpoint", `postgres://k3s:${SECRET}@nas/k3s`]), ...joined() },
    { datastore: "external" },
  ],
  "k3s-ansible's server, with config.yaml and service variables": [
    {
      ...unit("k3s", ["server"]),
      ...joined("/ssd"),
      [CONFIG]: `token: ${SECRET}\ncluster-cidr: 10.50.0.0/16,fd00::/56\nservice-cidr: 10.51.0.0/16,fd01::/112\nsecrets-encryption: true\n`,
      [`${UNITS}/k3s.service.env`]: `K3S_DATA_DIR=/ssd\nK3S_DATASTORE_ENDPOINT="mysql://${SECRET}"\n`,
    },
    {
      datastore: "external",
      podCidr: "10.50.0.0/16",
      ipv6Ranges: ["fd00::/56", "fd01::/112"],
      specialSettings: ["secrets-encryption", "cluster-cidr"],
    },
  ],
  "older k3s-ansible's k3s-node": [
    {
      [`${UNITS}/k3s-node.service`]: `[Service]\nExecStart=/usr/local/bin/k3s agent --server https://pi:6443 --token ${SECRET} \n`,
      ...joined(),
    },
    { unit: "k3s-node.service", role: "agent" },
  ],
  "k3sup's joined server, with its token in the environment": [
    {
      ...unit("k3s", ["server", "--server", "https://pi:6443", "--tls-san", "pi.lan", "--data-dir", "/ssd/"]),
      ...joined("/ssd"),
      "/ssd/server/db/etcd/member/wal/0.wal": "",
      [`${UNITS}/k3s.service.env`]: `K3S_TOKEN='${SECRET}'\nK3S_URL='https://pi:6443'\n`,
    },
    { role: "server", datastore: "etcd", tlsNames: ["pi.lan"], hasDefaultVolumes: false },
  ],
  "k3s-ansible's config.yaml, in which empty keys have become null": [
    {
      ...unit("k3s", ["server"]),
      ...joined(),
      [CONFIG]: "cluster-dns: null\ndata-dir: null\ndatastore-endpoint: null\ntls-san:\n- pi.lan\n- null\n",
    },
    { datastore: "sqlite", tlsNames: ["pi.lan"], specialSettings: [] },
  ],
  "k3s-ansible's former template, with k3s_server_location and several lines": [
    {
      [`${UNITS}/k3s.service`]: `[Service]\nExecStart=/usr/local/bin/k3s server --data-dir /ssd \\\n   \\\n  --token ${SECRET} --https-listen-port 7443 \n`,
      ...joined("/ssd"),
    },
    { role: "server", apiPort: 7443, hasDefaultVolumes: false },
  ],
  "techno-tim's server with kube-vip and Calico, whose unit does not mention etcd": [
    {
      [`${UNITS}/k3s.service`]:
        "[Service]\nExecStart=/usr/local/bin/k3s server  --node-ip=10.0.0.7  --flannel-backend=none --disable-network-policy --cluster-cidr=10.52.0.0/16  --tls-san 10.0.0.222 --disable servicelb --disable traefik\n",
      [`${UNITS}/k3s.service.d/http_proxy.conf`]: "[Service]\nEnvironment=NO_PROXY=.lan\n",
      ...joined(),
      [`${DATA}/server/db/etcd/member/wal/0.wal`]: "",
    },
    { datastore: "etcd", flannelBackend: "none", podCidr: "10.52.0.0/16", tlsNames: ["10.0.0.222"] },
  ],
  "techno-tim's agent, whose command ends with a blank line": [
    {
      [`${UNITS}/k3s-node.service`]: `[Service]\nExecStart=/usr/local/bin/k3s agent \\\n  --server https://10.0.0.222:6443 \\\n  --token ${SECRET} \\\n  \nKillMode=process\n`,
      ...joined(),
    },
    { unit: "k3s-node.service", role: "agent" },
  ],
  "a config.yaml with a boolean of YAML 1.1": [
    { ...unit("k3s", ["server"]), ...joined(), [CONFIG]: "secrets-encryption: yes\n" },
    { specialSettings: ["secrets-encryption"] },
  ],
  "two --config flags, of which the first counts": [
    {
      ...unit("k3s", ["server", "-c", "/etc/first.yaml", "-c", "/etc/second.yaml"]),
      ...joined(),
      "/etc/first.yaml": "https-listen-port: 7443\n",
    },
    { apiPort: 7443 },
  ],
  "drop-ins of config.yaml, below the flags": [
    {
      ...unit("k3s", ["server", "--https-listen-port=7443", "--tls-san", "flag"]),
      ...joined(),
      [CONFIG]: "https-listen-port: 8443\ntls-san: [main]\ndisable: [traefik]\n",
      [`${CONFIG}.d/10.yaml`]: "tls-san+: [added]\ndisable: coredns\n",
      [`${CONFIG}.d/20.yaml.bak`]: "flannel-backend: none\n",
    },
    { apiPort: 7443, tlsNames: ["main", "added", "flag"], disable: ["coredns"], flannelBackend: "vxlan" },
  ],
  "a drop-in of the unit, with its flags in a variable": [
    {
      ...unit("k3s", ["server"]),
      ...joined("/ssd"),
      [`${UNITS}/k3s.service.d/override.conf`]:
        "[Service]\nExecStart=\nExecStart=/usr/bin/k3s server $FLAGS\n",
      "/etc/default/k3s": 'FLAGS="--config /etc/other.yaml"\n',
      "/etc/other.yaml": "data-dir: /ssd\nflannel-backend: host-gw\n",
    },
    { flannelBackend: "host-gw" },
  ],
  "a server that runs only etcd": [
    { ...unit("k3s", ["server", "--disable-apiserver"]), ...joined() },
    { role: "agent" },
  ],
};

describe("a foreign K3s", () => {
  it.each(Object.entries(LAYOUTS))("is described without its secrets: %s", async (_, [files, expected]) => {
    const { host, k3s } = await machineWith(files);
    const facts = await k3s.inspectForeignK3s();
    expect(facts).toMatchObject({ ...JOINED, ...expected });
    expect(JSON.stringify(facts)).not.toContain(SECRET);
    expect((await host.facts()).k3s.state).toBe("foreign");
  });

  it("is found by the enabled unit after a change of role", async () => {
    const { k3s, root } = await machineWith({ ...unit("k3s", ["server"]), ...unit("k3s-agent", ["agent"]) });
    mkdirSync(join(root, UNITS, "multi-user.target.wants"));
    symlinkSync("../k3s.service", join(root, UNITS, "multi-user.target.wants/k3s.service"));
    expect(await k3s.inspectForeignK3s()).toMatchObject({ role: "server", authority: null });
  });

  it("is found behind the link that k3s-ansible makes to k3s_server_location", async () => {
    const { k3s, root } = await machineWith({ ...unit("k3s", ["server"]), ...joined("/ssd") });
    mkdirSync(join(root, "var/lib/rancher"), { recursive: true });
    symlinkSync("../../../ssd", join(root, DATA));
    expect(await k3s.inspectForeignK3s()).toMatchObject({ ...JOINED, hasDefaultVolumes: true });
  });

  it("is not seen in a unit that only has a similar name", async () => {
    const { k3s } = await machineWith({
      [`${UNITS}/k3s-backup.service`]: "[Service]\nExecStart=/usr/local/bin/k3s etcd-snapshot save\n",
    });
    expect(await k3s.inspectForeignK3s()).toBeNull();
    expect((await k3s.k3s()).state).toBe("removed");
  });

  it("has its broken configuration named, but not quoted", async () => {
    const { k3s } = await machineWith({ ...unit("k3s", ["server"]), [CONFIG]: `token: "${SECRET}\n` });
    await expect(k3s.inspectForeignK3s()).rejects.toThrow(/^Line \d of \S+config.yaml is not valid YAML$/);
  });

  it("is not served before its adoption", async () => {
    const { k3s } = await machineWith({ ...unit("k3s", ["server"]), ...joined() });
    for (const call of [
      k3s.kubeconfig,
      k3s.serverToken,
      () => k3s.saveK3sSnapshot("backup"),
      () => k3s.offerDevices([]),
    ])
      await expect(call()).rejects.toThrow("not by Pi-Controller");
    await expect(k3s.adoptK3s("0".repeat(64))).rejects.toThrow("no longer in that cluster");
  });
});

describe("an adopted K3s", () => {
  const SERVING = [
    "adoptK3s",
    "detachK3s",
    "foreignKubeconfig",
    "offerDevices",
    "removeK3sSnapshot",
    "saveK3sSnapshot",
    "serverToken",
  ];

  it("is refused by every other root action that writes, and changed by none", async () => {
    const { adopt, allFiles, k3s } = await machineWith({ ...unit("k3s", ["server"]), ...joined() });
    await adopt();
    const before = allFiles();
    for (const [name, { effect }] of Object.entries(k3sActions.actions)) {
      if (SERVING.includes(name)) continue;
      const call = k3s[name as keyof typeof k3s] as () => Promise<unknown>;
      const outcome = await call().then(
        () => "done",
        (error: Error) => error.message,
      );
      if (effect === "write") expect(outcome, name).toContain("not by Pi-Controller");
    }
    expect(allFiles()).toEqual(before);
  });

  it("is still reported as installed by someone else", async () => {
    const { adopt, host, k3s } = await machineWith({ ...unit("k3s", ["server"]), ...joined() });
    await adopt();
    expect((await host.facts()).k3s.state).toBe("foreign");
    expect(await k3s.k3s()).toMatchObject({ isAdopted: true, role: "server", state: "stopped" });
  });

  it("gets devices and snapshots at its own paths, and has its former files once it is detached", async () => {
    const args = [
      "server",
      "--data-dir",
      "/ssd",
      "--kubelet-arg",
      "root-dir=/ssd/kubelet",
      "-o",
      "/home/ada/config",
    ];
    const { adopt, allFiles, existing, k3s, root } = await machineWith({
      ...unit("k3s-lab", args),
      ...joined("/ssd"),
      "/ssd/server/db/.keep": "",
    });
    new DatabaseSync(join(root, "ssd/server/db/state.db")).exec("CREATE TABLE kine (id)");
    const before = allFiles();
    await adopt();
    expect(await k3s.kubeconfig()).toContain(Buffer.from("admin key").toString("base64"));
    await k3s.offerDevices(["gpio17"]);
    const socket = readFileSync(join(root, UNITS, "pi-controller-kubelet.socket"), "utf8");
    expect(socket).toContain("ListenStream=/ssd/kubelet/plugins_registry/");
    expect(socket).toContain("Before=k3s-lab.service\n");
    await k3s.saveK3sSnapshot("backup");
    expect(await k3s.readK3sSnapshot({ name: "backup", offset: 0 })).toMatchObject({ datastore: "sqlite" });
    await k3s.detachK3s();
    expect(allFiles()).toEqual(before);
    expect(await existing(["/etc/cdi", "/var/lib/pi-controller-adoption"])).toEqual([]);
  });

  it("has etcd's snapshot taken over loopback at its own port and folder, uncompressed and not sent to S3", async () => {
    const args = ["server", "--data-dir=/ssd", "--https-listen-port", "7443", "--bind-address=10.0.0.7"];
    const { adopt, k3s, put, root } = await machineWith({
      ...unit("k3s", args, "/opt/bin"),
      ...joined("/ssd"),
      "/ssd/server/db/etcd/member/wal/0.wal": "",
    });
    await put("/opt/bin/.keep", "");
    writeFileSync(join(root, "opt/bin/k3s"), '#!/bin/sh\necho "$@" > "$MACHINE_ROOT/called"\n', {
      mode: 0o755,
    });
    await adopt();
    await k3s.saveK3sSnapshot("backup");
    expect(readFileSync(join(root, "called"), "utf8")).toContain(
      "adoption/snapshots/backup --data-dir=/ssd --etcd-snapshot-compress=false --etcd-s3=false --etcd-server=https://127.0.0.1:7443",
    );
  });

  it("gets no snapshot of an external datastore, even beside an old SQLite file", async () => {
    const { adopt, k3s } = await machineWith({
      ...unit("k3s", ["server", "--datastore-endpoint=mysql://nas"]),
      ...joined(),
      [`${DATA}/server/db/state.db`]: "",
    });
    await adopt();
    await expect(k3s.saveK3sSnapshot("backup")).rejects.toThrow("keeps its data elsewhere");
  });

  it("is foreign again once its machine has joined another cluster", async () => {
    const { adopt, k3s, put } = await machineWith({ ...unit("k3s", ["server"]), ...joined() });
    await adopt();
    await put(`${DATA}/agent/server-ca.crt`, "second");
    await expect(k3s.kubeconfig()).rejects.toThrow("not by Pi-Controller");
  });
});
