import { type ChildProcess, execFile, execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";
import type { AskApi } from "../../../scripts/mesh-setup.ts";
import { askOver } from "../machines/installed-peer.ts";
import { Ethernet, type Host } from "../namespaces.ts";
import type { Cleanup } from "../peer-process.ts";
import { waitFor } from "../wait.ts";
import { kernelLayer, writeSettingsLayer } from "./guest-system.ts";

const BOOT = join(import.meta.dirname, "boot.sh");
/** Fixed, so that the laptop's ARP cache stays valid over restarts. */
const MAC_ADDRESS = "02:00:00:00:00:02";
/** Booting includes the start of the peer, which systemd allows three minutes. */
const BOOT_WITHIN_MS = 280_000;
const SHOWN_CHARACTERS = 3_000;

/**
 * A machine with a kernel of its own, Debian's User Mode Linux. It has cgroups v2 whatever this computer has, but only one slow
 * processor. Tests reach it over the network, from a laptop.
 */
export class VirtualMachine {
  readonly #directory: string;
  readonly #system: string;
  readonly #host: Host;
  readonly #laptop: Host;
  readonly #tap: string;
  readonly #ownKernel: string | undefined;
  #kernel: ChildProcess | undefined;
  #console = "";

  /**
   * @param system a file system with the package installed, as overlayfs' `lowerdir` lists its layers
   * @param options.kernel the path of a kernel to boot instead of Debian's
   */
  constructor(cleanup: Cleanup, name: string, system: string, { kernel }: { readonly kernel?: string } = {}) {
    this.#ownKernel = kernel;
    this.#directory = cleanup.temporaryDirectory("pi-controller-virtual-");
    const ethernet = new Ethernet();
    cleanup.add(() => ethernet.remove());
    this.#laptop = ethernet.addHost("laptop");
    this.#host = ethernet.addHost(name);
    this.#tap = this.#host.giveToVirtualMachine();

    execFileSync("ssh-keygen", ["-q", "-t", "ed25519", "-N", "", "-f", this.#keyFile]);
    const publicKey = readFileSync(`${this.#keyFile}.pub`, "utf8");
    const settings = join(this.#directory, "settings");
    writeSettingsLayer(settings, { name, address: this.#host.address, publicKey });
    this.#system = [settings, ...(kernel === undefined ? [kernelLayer()] : []), system].join(":");
    cleanup.add(() => this.#pullPlug());
  }

  get isOn(): boolean {
    return this.#kernel !== undefined;
  }

  get #keyFile(): string {
    return join(this.#directory, "key");
  }

  /** Sends a request to its peer. */
  readonly ask: AskApi = (path, request) =>
    askOver({ host: this.#laptop }, { host: this.#host })(path, request);

  /**
   * Resolves when its peer answers. The disk stays between boots.
   *
   * @param kernelArguments such as `mem=512M`; they also apply after a restart
   */
  async powerOn(kernelArguments: readonly string[]): Promise<void> {
    // All of the kernel's processes die with their PID namespace, and that dies with the test's process.
    const isolated = ["unshare", "--mount", "--pid", "--fork", "--kill-child"];
    const boot = ["sh", BOOT, this.#directory, this.#system, `eth0=tuntap,${this.#tap},${MAC_ADDRESS}`];
    const command = ["--pdeathsig", "KILL", ...this.#host.wrapper, ...isolated, ...boot, ...kernelArguments];
    const env = { ...process.env, KERNEL: this.#ownKernel };
    const kernel = spawn("setpriv", command, { env, stdio: ["ignore", "pipe", "pipe"], detached: true });
    this.#kernel = kernel;
    for (const output of [kernel.stdout, kernel.stderr]) {
      output.setEncoding("utf8").on("data", (text: string) => {
        this.#console = (this.#console + text).slice(-SHOWN_CHARACTERS);
      });
    }
    kernel.once("exit", () => {
      this.#kernel = undefined;
    });
    const hasSettled = async () => !this.isOn || (await this.ask("/api/v2/session")).status === 200;
    try {
      await waitFor("the peer answers", hasSettled, { withinMs: BOOT_WITHIN_MS, everyMs: 1_000 });
      if (!this.isOn) throw new Error("The kernel exited");
    } catch (error) {
      throw new Error(`The virtual machine did not start:\n${this.#console}`, { cause: error });
    }
  }

  /**
   * Runs a shell script as root, over SSH.
   *
   * @returns its output, trimmed
   * @throws Error with its error output if it fails
   */
  async run(script: string): Promise<string> {
    const options = [
      "BatchMode=yes",
      "StrictHostKeyChecking=no",
      "UserKnownHostsFile=/dev/null",
      "LogLevel=ERROR",
    ];
    const [program = "", ...args] = [
      ...[...this.#laptop.wrapper, "ssh", "-F", "none", "-n", "-i", this.#keyFile],
      ...options.flatMap((option) => ["-o", option]),
      ...[`root@${this.#host.address}`, `set -e; ${script}`],
    ];
    return (await promisify(execFile)(program, args)).stdout.trim();
  }

  async #pullPlug(): Promise<void> {
    const kernel = this.#kernel;
    if (kernel === undefined) return;
    kernel.kill("SIGKILL");
    await once(kernel, "exit");
  }
}
