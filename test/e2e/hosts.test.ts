// Features: clusters, firewall, mesh-address, upgrades
import { existsSync, globSync, mkdirSync, readFileSync, statSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { k3sActions } from "@pi-controller/clusters/root";
import { writeK3sFiles } from "@pi-controller/clusters/testing";
import { directClient, hostActions, K3S_VOLUMES_FOLDER, type RootClientFactory } from "@pi-controller/hosts";
import { HELPER_SOCKET, helperClient } from "@pi-controller/hosts/helper";
import { fetchHostKey, SshConnection, sshAccess } from "@pi-controller/hosts/ssh";
import {
  type ContractSuite,
  describeContract,
  hostContractSuite,
  type MachineUnderTest,
  writePeerPackage,
} from "@pi-controller/hosts/testing";
import { SerialQueue } from "@pi-controller/runtime";
import { afterAll, afterEach, beforeAll, describe, expect, it } from "vitest";
import { buildHelper } from "../../scripts/build-helper.ts";
import { repositoryRoot } from "../../scripts/processes.ts";
import { capabilities, skipWithout } from "../capabilities.ts";
import type { Machine } from "../support/machines/machine.ts";
import { MachineLan } from "../support/machines/machine-lan.ts";
import { Cleanup } from "../support/peer-process.ts";
import { relayTo } from "../support/relay.ts";

const PROGRAM = "/usr/lib/pi-controller";
const FIRST_PACKAGE = "/root/0.1.0.deb";
const UPGRADES = "/var/lib/pi-controller-upgrade";
const K3S_DATA = "/var/lib/rancher/k3s";
const VOLUME = `${K3S_VOLUMES_FOLDER}/pvc-1_default_data`;
const PASSWORD = 'it\'s $HOME `id` \\ "quoted"';
/** Stands in for the peer: reports its process on the socket where a kubelet looks for its driver. */
const PEER_UNIT = `[Service]
User=pi-controller
StateDirectory=pi-controller
StateDirectoryMode=0700
ExecStart=${PROGRAM}/node --eval '\
  const path = "/var/lib/pi-controller/kubernetes"; \
  fs.rmSync(path, { recursive: true, force: true }); fs.mkdirSync(path); \
  net.createServer((socket) => socket.end(String(process.pid))).listen(path + "/registration.sock")'
Restart=always
`;
/** The machine has no LED, so plain files stand in for one. Unlike sysfs, they keep only the trigger that was last written. */
const FAKE_LED = `mkdir --parents /run/class/leds/ACT
for class in /sys/class/*; do
  [ -e "/run/class/\${class##*/}" ] || { mkdir "/run/class/\${class##*/}"; mount --bind "$class" "/run/class/\${class##*/}"; }
done
echo "none [timer]" >/run/class/leds/ACT/trigger
echo 0 >/run/class/leds/ACT/brightness
mount --rbind /run/class /sys/class`;
const featureSuites = globSync("packages/features/*/src/root/contract-suite.ts", { cwd: repositoryRoot })
  .toSorted()
  .map(async (path) => {
    const { contractSuite }: { contractSuite: ContractSuite } = await import(join(repositoryRoot, path));
    return { name: path.split("/")[2], suite: contractSuite };
  });
const suites = [{ name: "hosts", suite: hostContractSuite }, ...(await Promise.all(featureSuites))];
const cleanup = new Cleanup();
afterAll(() => cleanup.run());

describe.skipIf(skipWithout(capabilities.machines))("privileged actions on a machine with systemd", () => {
  let machine: Machine;
  let files: ReturnType<typeof writeK3sFiles>;
  let sshPort: number;
  let hostKey: string;

  beforeAll(async () => {
    const directory = cleanup.temporaryDirectory();
    files = writeK3sFiles(directory, "v1.37.1+k3s1");
    const { path: firstPackage } = writePeerPackage(directory, { version: "0.1.0", processor: process.arch });
    machine = await (await MachineLan.start(cleanup)).boot("pi-a");
    // Only what the helper needs; installing the whole package takes longer than all tests here.
    await buildHelper(directory);
    await machine.run(["mkdir", "--parents", PROGRAM]);
    await machine.copy(process.execPath, `${PROGRAM}/node`);
    for (const name of ["helper-program.mjs", "helper.mjs"])
      await machine.copy(join(directory, name), `${PROGRAM}/${name}`);
    for (const unit of ["pi-controller-helper.socket", "pi-controller-helper.service"]) {
      const path = `usr/lib/systemd/system/${unit}`;
      await machine.copy(join(repositoryRoot, "packaging/files", path), `/${path}`);
    }
    await machine.copy(firstPackage, FIRST_PACKAGE);
    await machine.run(["useradd", "--system", "--user-group", "pi-controller"]);
    writeFileSync(machine.path("/etc/systemd/system/pi-controller.service"), PEER_UNIT);
    await machine.run(["systemctl", "daemon-reload"]);
    await machine.run(["systemctl", "enable", "--now", "pi-controller-helper.socket"]);
    await machine.run(["sh", "-ec", FAKE_LED]);
    // For the K3s stand-in.
    await machine.run(["ln", "--symbolic", `${PROGRAM}/node`, "/usr/bin/node"]);

    await machine.run(["useradd", "--create-home", "--groups=sudo", "mona"]);
    await machine.run(["useradd", "--create-home", "pi"]);
    await machine.run(["chpasswd"], `mona:${PASSWORD}\npi:${PASSWORD}\n`);
    // As on Raspberry Pi OS. It is quicker, too: sudo hashes a password with each command.
    writeFileSync(machine.path("/etc/sudoers.d/pi"), "pi ALL=(ALL) NOPASSWD: ALL\n", { mode: 0o440 });
    sshPort = await relayTo(cleanup, machine.host, 22);
    // Only once: sshd penalizes an address for each connection without a login.
    hostKey = await fetchHostKey({ address: "127.0.0.1", port: sshPort });
  });

  const underTest = (rootClient: RootClientFactory, stop = () => {}): MachineUnderTest => ({
    rootClient,
    simulated: false,
    address: machine.host.address,
    directory: cleanup.temporaryDirectory(),
    existing: async (paths) => paths.filter((path) => existsSync(machine.path(path))),
    async put(path, text) {
      mkdirSync(dirname(machine.path(path)), { recursive: true });
      writeFileSync(machine.path(path), text);
    },
    async stop() {
      // This file is not ours, so the host has left it alone.
      await machine.run(["rm", "--force", "/etc/systemd/system/k3s.service"]);
      stop();
    },
  });
  /** A machine that has the first package, as its last upgrade would have left it. */
  const withFirstPackage = async () => {
    await machine.run(["dpkg", "--install", FIRST_PACKAGE]);
    await machine.run(["rm", "--recursive", "--force", UPGRADES]);
    await machine.run(["install", "-D", FIRST_PACKAGE, `${UPGRADES}/0.1.0.deb`]);
  };
  /** What a process on the machine sees for itself. */
  const ownView = {
    async run(program: string, args: readonly string[]) {
      const { code: exitCode, ...output } = await machine.attempt([program, ...args]);
      return { exitCode, ...output };
    },
    exists: async (path: string) => existsSync(machine.path(path)),
    read: async (path: string) =>
      existsSync(machine.path(path)) ? readFileSync(machine.path(path), "utf8") : undefined,
  };
  const login = async (userName: string, password = PASSWORD) => {
    const target = { address: "127.0.0.1", port: sshPort, userName };
    return SshConnection.open(target, { password }, hostKey);
  };

  const throughHelper: RootClientFactory = (set) =>
    helperClient(set, { socket: machine.path(HELPER_SOCKET), access: ownView });

  describe.each(suites)("the actions of $name", ({ name, suite }) => {
    describeContract("through the root helper", suite, async () => {
      if (name === "upgrades") await withFirstPackage();
      return underTest(throughHelper);
    });

    describeContract("over SSH", suite, async () => {
      if (name === "upgrades") await withFirstPackage();
      const connection = await login("pi");
      const access = await sshAccess(connection);
      const writes = new SerialQueue();
      return underTest(
        (set) => directClient(set, access, writes),
        () => connection.close(),
      );
    });
  });

  it("connects the kubelet to the running peer, through a new socket after each start", async () => {
    const host = throughHelper(k3sActions);
    await host.installK3s(files);
    await machine.run(["systemctl", "start", "pi-controller"]);
    await host.offerDevices(["gpio17"]);
    const socket = "/var/lib/kubelet/plugins_registry/pins.pi-controller.io-reg.sock";
    const script = `net.connect("${socket}").on("error", () => {}).pipe(process.stdout)`;
    const answer = async () => (await machine.attempt([`${PROGRAM}/node`, "--eval", script])).stdout;
    const mainProcess = () =>
      machine.run(["systemctl", "show", "--value", "--property=MainPID", "pi-controller"]);
    const identity = () => statSync(machine.path(socket), { throwIfNoEntry: false })?.ctimeMs;
    const answers = () => expect.poll(answer, { interval: 500 }).toMatch(/^\d+$/);
    await answers();
    expect(await answer()).toBe(await mainProcess());
    const before = identity();
    await machine.run(["systemctl", "kill", "--signal=KILL", "pi-controller"]);
    await expect.poll(answer, { interval: 500 }).not.toBe("");
    expect(await answer()).toBe(await mainProcess());
    expect(identity()).not.toBe(before);
    await machine.run(["systemctl", "stop", "pi-controller"]);
    expect(identity()).toBeUndefined();
    await machine.run(["systemctl", "start", "pi-controller"]);
    await answers();
    await host.removeK3s();
    expect(identity()).toBeUndefined();
    await machine.run(["systemctl", "stop", "pi-controller"]);
  });

  describe("the state that pods leave behind", () => {
    const host = () => ({ ...throughHelper(hostActions), ...throughHelper(k3sActions) });
    const shell = (script: string) => machine.run(["sh", "-ec", script]);
    const leftovers = () =>
      shell(`{ cat /proc/self/mounts; ls /run/netns; ip -brief link; iptables-save; } |
        grep -E 'kubelet|cni|CNI' || true`);

    /** Installs K3s on a disk of its own, with a volume on another one, and leaves what a running pod would. */
    async function installWithPod(): Promise<void> {
      await shell(
        `mkdir -p ${K3S_DATA} && mount -t tmpfs -o size=8m disk ${K3S_DATA} && mkdir ${K3S_DATA}/lost+found`,
      );
      expect(await host().facts([6_443])).toMatchObject({
        k3s: { state: "removed" },
        disk: { totalBytes: 8 * 2 ** 20 },
      });
      await host().installK3s(files);
      await shell(`mkdir ${K3S_VOLUMES_FOLDER} && mount -t tmpfs disk ${K3S_VOLUMES_FOLDER}
        mkdir -p ${VOLUME} "/var/lib/kubelet/pods/1/my volume" && echo rows > ${VOLUME}/table
        mount --bind ${VOLUME} "/var/lib/kubelet/pods/1/my volume"
        ip netns add cni-1234
        ip link add cni0 type bridge
        iptables -t nat -N CNI-HOSTPORT-DNAT && iptables -t nat -N OWNERS-CHAIN`);
      expect(await leftovers()).toMatch(/kubelet.*cni-1234.*cni0.*CNI-HOSTPORT/s);
    }

    async function expectOnlyOwnersThings(): Promise<void> {
      expect(await leftovers()).toBe("");
      expect(await shell(`mountpoint -q ${K3S_DATA} && cat ${VOLUME}/table`)).toBe("rows");
      expect(await shell("iptables-save")).toContain("OWNERS-CHAIN");
    }

    afterEach(async () => {
      await host().removeK3s();
      await shell(`umount -R ${K3S_DATA} && rm -r /var/lib/rancher && iptables -t nat -X OWNERS-CHAIN`);
    });

    it("is removed with K3s, but the disks mounted for K3s are kept", async () => {
      await installWithPod();
      await host().removeK3s();
      await expectOnlyOwnersThings();
      expect((await host().k3s()).state).toBe("removed");
      await host().deleteK3sVolumes();
      expect(await shell(`find ${K3S_DATA} -mindepth 1 -printf '%P\\n' | sort`)).toBe("lost+found\nstorage");
    });

    it("is cleared by k3s-killall.sh, which keeps K3s installed", async () => {
      await installWithPod();
      await machine.run(["/usr/local/bin/k3s-killall.sh"]);
      await expectOnlyOwnersThings();
      expect((await host().k3s()).version).toBe(files.version);
    });
  });

  it("restricts the root helper to the peer's group", async () => {
    expect(await machine.run(["stat", "--format=%U:%G %a", HELPER_SOCKET])).toBe("root:pi-controller 660");
  });

  it("becomes root through sudo with a password, and explains login failures", async () => {
    const connection = await login("mona");
    const access = await sshAccess(connection, PASSWORD);
    expect((await access.run("cat", ["/proc/self/loginuid", "-"], { input: "input" })).stdout).toMatch(
      /input$/,
    );
    await expect(sshAccess(connection, "wrong")).rejects.toMatchObject({ code: "PERMISSION_DENIED" });
    connection.close();
    await expect(login("mona", "wrong")).rejects.toMatchObject({ code: "PERMISSION_DENIED" });
  });
});
