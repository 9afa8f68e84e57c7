import { cp, lstat, readdir, readlink, rename, rmdir, stat, symlink } from "node:fs/promises";
import { join, relative } from "node:path";
import { errorMessage } from "@pi-controller/runtime";
import type { Board } from "@pi-controller/schema";
import { hashed } from "../local/local-access.ts";
import { NOT_FOUND_EXIT_CODE, type ProgramResult } from "../root-access.ts";
import { type MachineView, type SimulatedProgram, succeeded } from "./simulation.ts";

const NETWORK_INTERFACE = "eth0";
/** A second network with the default route, on machines that have its folder in `/sys/class/net`. */
const WIFI = { ifname: "wlan0", addr_info: [{ local: "127.63.0.2", prefixlen: 24, scope: "global" }] };
/** All simulated machines are in 127.64.0.0/10. */
const PREFIX_LENGTH = 10;
const USED_DISK_SHARE = 0.21;
/** The duration of a synced write in ms: our own estimates, close to published measurements. */
const SYNC_MS: Readonly<Record<Board["storage"][number]["type"], number>> = {
  "sd-card": 18,
  emmc: 6,
  nvme: 1.5,
  ssd: 2.5,
  hdd: 25,
  // An SSD. The fault `disk slow` makes it a flash drive.
  usb: 4,
  unknown: 10,
};
const SLOW_SYNC_MS = 90;
/** Other boards have the usual 4 KiB. */
const PAGE_BYTES: Readonly<Record<string, number>> = { "pi-5": 16_384 };

type Programs = Readonly<Record<string, SimulatedProgram>>;

/** Debian's general programs, with the output that they give on a Raspberry Pi. */
const builtInPrograms: Programs = {
  uname: (args, { board }) => {
    const machine = board.architecture === "arm64" ? "aarch64" : "x86_64";
    return succeeded(`${args.includes("-m") ? `${board.kernel} ${machine}` : board.kernel}\n`);
  },
  getconf: (_args, { board }) => succeeded(`${PAGE_BYTES[board.family] ?? 4_096}\n`),
  date: async ([arg = ""], machine) => {
    const time = /^--set=@([\d.]+)$/.exec(arg)?.[1];
    if (time !== undefined) machine.setClock(Number(time) * 1_000);
    return succeeded(`${Math.round(await machine.nowMs())}\n`);
  },
  systemctl: (args, { systemd }) => systemd.control(args),
  "systemd-run": (args, machine) => {
    const [program = "", ...rest] = args.slice(args.indexOf("--") + 1);
    return machine.run(program, rest);
  },
  journalctl: (args, { systemd }) => systemd.journal(args),
  ip: async (args, machine) => {
    const hasWifi = (await resultOf(stat(join(machine.root, "sys/class/net", WIFI.ifname)))).exitCode === 0;
    if (args.includes("route")) {
      const absent = args.includes("-6") || (await machine.faults()).faults.has("no default route");
      return succeeded(
        absent ? "" : JSON.stringify([{ dst: "default", dev: hasWifi ? WIFI.ifname : NETWORK_INTERFACE }]),
      );
    }
    const addresses = [{ local: machine.address, prefixlen: PREFIX_LENGTH, scope: "global" }];
    return succeeded(
      JSON.stringify([{ ifname: NETWORK_INTERFACE, addr_info: addresses }, ...(hasWifi ? [WIFI] : [])]),
    );
  },
  iptables: () => succeeded("iptables v1.8.11 (nf_tables)\n"),
  ss: async (args, machine) => {
    const { takenPorts } = await machine.faults();
    const lines: string[] = [];
    if (!args.includes("sport")) {
      lines.push(`tcp LISTEN 0 128 0.0.0.0:22 0.0.0.0:* users:(("sshd",pid=2,fd=3))\n`);
      for (const port of takenPorts)
        lines.push(`tcp LISTEN 0 9 *:${port} *:* users:(("another-program",pid=1,fd=3))\n`);
    }
    for (const arg of args) {
      const port = Number(/^:(\d+)$/.exec(arg)?.[1]);
      const program = takenPorts.has(port) ? "another-program" : "k3s-server";
      if (Number.isNaN(port) || !(takenPorts.has(port) || (await machine.isTaken(port)))) continue;
      lines.push(`tcp LISTEN 0 128 ${machine.address}:${port} 0.0.0.0:* users:(("${program}",pid=1,fd=3))\n`);
    }
    return succeeded(lines.join(""));
  },
  df: async (args, machine) => {
    const { name, bytes } = rootDisk(machine.board);
    const full = (await machine.faults()).faults.has("disk full");
    const free = full ? 0 : Math.round(bytes * (1 - USED_DISK_SHARE));
    const mount = args.some((arg) => arg.endsWith(",fstype,target")) ? " ext4 /" : "";
    return succeeded(`Filesystem 1B-blocks Avail\n/dev/${name} ${bytes} ${free}${mount}\n`);
  },
  lsblk: (_args, { board }) => {
    const { name, type } = rootDisk(board);
    const tran = { nvme: "nvme", usb: "usb", ssd: "sata", hdd: "sata" }[type as string] ?? null;
    return succeeded(JSON.stringify({ blockdevices: [{ name, type: "disk", tran, rota: type === "hdd" }] }));
  },
  dd: async (args, machine) => {
    const { faults } = await machine.faults();
    if (faults.has("disk full")) return { exitCode: 1, stdout: "", stderr: "dd: No space left on device\n" };
    const writes = Number(/count=(\d+)/.exec(args.join(" "))?.[1] ?? 1);
    const eachMs = faults.has("disk slow") ? SLOW_SYNC_MS : SYNC_MS[rootDisk(machine.board).type];
    return {
      ...succeeded(),
      stderr: `18400 bytes (18 kB, 18 KiB) copied, ${(eachMs * writes) / 1_000} s, 1 MB/s\n`,
    };
  },
  sha256sum: async ([path = ""], { root }) => {
    try {
      return succeeded(`${(await hashed(join(root, path))).sha256}  ${path}\n`);
    } catch {
      return { exitCode: 1, stdout: "", stderr: `sha256sum: ${path}: No such file or directory\n` };
    }
  },
  cp: async (args, { root }) => {
    const [from = "", to = ""] = args.filter((arg) => !arg.startsWith("--"));
    await cp(join(root, from), join(root, to), { recursive: true, preserveTimestamps: true });
    return succeeded();
  },
  mv: async (args, { root }) => {
    const [from = "", to = ""] = args.filter((arg) => !arg.startsWith("--"));
    try {
      await rename(join(root, from), join(root, to));
      return succeeded();
    } catch {
      return { exitCode: 1, stdout: "", stderr: `mv: cannot stat '${from}': No such file or directory\n` };
    }
  },
  du: async (args, { root }) => {
    const lines = args
      .filter((arg) => !arg.startsWith("--"))
      .map(async (path) => `${await sizeOf(join(root, path))}\t${path}\0`);
    return succeeded((await Promise.all(lines)).join(""));
  },
  ls: async ([, ...paths], { root }) => {
    const found = paths.map((path) =>
      lstat(join(root, path)).then(
        () => `${path}\n`,
        () => "",
      ),
    );
    return succeeded((await Promise.all(found)).join(""));
  },
  ln: ([, target = "", path = ""], { root }) => resultOf(symlink(target, join(root, path))),
  readlink: ([path = ""], { root }) => resultOf(readlink(join(root, path))),
  find: async ([folder = "", ...args], { root }) => {
    if (args.includes("-maxdepth")) return succeeded((await readdir(join(root, folder))).join("\0"));
    const files = await filesBelow(join(root, folder));
    const lines = files.map(async (path) => `${(await stat(path)).size} ${relative(root, path)}\n`);
    return succeeded((await Promise.all(lines)).map((line) => line.replace(" ", " /")).join(""));
  },
  rmdir: async (args, { root }) => {
    const folders = args.filter((arg) => !arg.startsWith("--"));
    for (const folder of folders) await rmdir(join(root, folder)).catch(() => undefined);
    return succeeded();
  },
};

/**
 * Runs a command by the first entry of `extensions` that matches its first words, or else by a built-in program.
 *
 * @returns exit code 127 if the machine has no such program
 */
export async function runSimulatedProgram(
  command: readonly string[],
  machine: MachineView,
  extensions: readonly Programs[],
): Promise<ProgramResult> {
  const [name, ...args] = command;
  const [, program] =
    [...extensions, builtInPrograms]
      .flatMap((programs) => Object.entries(programs))
      .find(([prefix]) => prefix.split(" ").every((word, index) => command[index] === word)) ?? [];
  return (
    program?.(args, machine) ?? { exitCode: NOT_FOUND_EXIT_CODE, stdout: "", stderr: `${name}: not found` }
  );
}

async function resultOf(work: Promise<unknown>): Promise<ProgramResult> {
  try {
    const output = await work;
    return succeeded(typeof output === "string" ? `${output}\n` : "");
  } catch (error) {
    return { exitCode: 1, stdout: "", stderr: `${errorMessage(error)}\n` };
  }
}

async function filesBelow(folder: string): Promise<readonly string[]> {
  const entries = await readdir(folder, { recursive: true, withFileTypes: true });
  return entries.filter((entry) => entry.isFile()).map((entry) => join(entry.parentPath, entry.name));
}

/** @returns the bytes in a file, or in all files below a folder */
async function sizeOf(path: string): Promise<number> {
  const status = await lstat(path);
  if (!status.isDirectory()) return status.size;
  const sizes = await Promise.all((await filesBelow(path)).map(sizeOf));
  return sizes.reduce((sum, bytes) => sum + bytes, 0);
}

function rootDisk(board: Board): Board["storage"][number] {
  const disk = board.storage.find(({ root }) => root);
  return disk ?? { name: "mmcblk0", type: "unknown", bytes: 32 * 2 ** 30, root: true };
}
