import { type ChildProcess, spawn } from "node:child_process";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { FatPartition } from "../../../scripts/image/file-systems.ts";
import { cardOffsets } from "../card-image.ts";
import type { Host } from "../namespaces.ts";
import type { Cleanup } from "../peer-process.ts";

const KERNEL_ARGUMENTS = [
  // Page table isolation is cheap on a real processor, but makes QEMU flush its TLB at every system call.
  "kpti=0",
  // On a busy computer, systemd's usual 90 s can pass before the disk appears.
  "systemd.default_device_timeout_sec=900",
  "systemd.default_timeout_start_sec=900",
  // A real card comes with this database, which would take long to build here.
  "systemd.mask=systemd-hwdb-update.service",
];

/**
 * Boots a fully emulated arm64 machine from a card image, several times slower than real time. It can reboot itself.
 *
 * @param image from `makeArm64Image`, with later changes
 * @param host whose place on the network it takes
 * @returns its console output so far
 */
export async function startEmulatedPi(cleanup: Cleanup, image: string, host: Host): Promise<() => string> {
  const directory = cleanup.temporaryDirectory("pi-controller-emulated-");
  const boot = new FatPartition(image, cardOffsets.boot);
  const log = join(directory, "console.log");
  writeFileSync(log, "");
  const tap = host.giveToVirtualMachine();
  let machine: ChildProcess | undefined;
  let isOn = true;
  const start = async () => {
    // Like a Pi's firmware, load these from the boot partition.
    for (const name of ["kernel8.img", "initramfs8", "cmdline.txt"]) {
      writeFileSync(join(directory, name), (await boot.read(name)) ?? "");
    }
    const commandLine = readFileSync(join(directory, "cmdline.txt"), "utf8").trim();
    const [program = "", ...args] = [
      ...host.wrapper,
      "qemu-system-aarch64",
      // With the processor of a Pi 5, whose atomic instructions are emulated faster than those of a Pi 4.
      ...["-machine", "virt", "-cpu", "cortex-a76", "-smp", "2", "-m", "1024", "-accel", "tcg,thread=multi"],
      ...["-nodefaults", "-display", "none", "-no-reboot"],
      ...["-chardev", `file,id=console,path=${log},append=on`, "-serial", "chardev:console"],
      ...["-kernel", join(directory, "kernel8.img"), "-initrd", join(directory, "initramfs8")],
      ...["-append", [commandLine, ...KERNEL_ARGUMENTS].join(" ")],
      ...["-drive", `file=${image},if=none,id=card,format=raw,cache=unsafe`],
      ...["-device", "virtio-blk-device,drive=card"],
      ...["-netdev", `tap,id=cable,ifname=${tap},script=no,downscript=no`],
      ...["-device", "virtio-net-device,netdev=cable"],
    ];
    if (!isOn) return;
    machine = spawn(program, args, { stdio: ["ignore", "ignore", "inherit"] });
    // It ends when the machine restarts.
    machine.once("exit", (code) => {
      if (isOn && code === 0) void start();
    });
  };
  await start();
  cleanup.add(async () => {
    isOn = false;
    if (machine === undefined || machine.exitCode !== null || machine.signalCode !== null) return;
    const ended = new Promise((resolve) => machine?.once("exit", resolve));
    machine.kill("SIGKILL");
    await ended;
  });
  return () => readFileSync(log, "utf8");
}
