// Runs as root for one connection of the peer, which is its standard input and output, and has pigpio time PWM by DMA.
// With an empty input, it only cleans up after a predecessor that was killed.
//
//   dma-program [DIRECTORY]
import { existsSync, readlinkSync, renameSync, rmSync, symlinkSync, writeSync } from "node:fs";
import { createRequire } from "node:module";
import type * as Koffi from "koffi";
import type * as Pigpio from "pigpio";
import { ANSWER_MS, DMA_DIRECTORY, DMA_LINES, machineMs, markerOf } from "./dma-protocol.ts";

/** Each command renews the peer's lease for this long. */
const LEASE_MS = 4_800;
const CHECK_EVERY_MS = 20;
const COMMAND = /^(\d{1,15})(?: (\d{1,2}) ([01])(?: (\d{1,4}) (\d{1,5}))?)?$/;
const MAX_COMMAND_LENGTH = 40;
const IDLE = "/dev/null";

const load = createRequire(import.meta.url);
const directory = process.argv[2] ?? DMA_DIRECTORY;
const pigpio = startPigpio();
const notify = systemdNotifier();
const pulsing = new Set<number>();
let renewedMs = machineMs();

function fail(problem: string): never {
  writeSync(process.stdout.fd, `${problem}\n`);
  process.exit(1);
}

function startPigpio(): typeof Pigpio {
  let problem = "This installation lacks the addon pigpio";
  try {
    const library = load("pigpio") as typeof Pigpio;
    // Alerts would sample all pins, with a tenth of a core.
    library.configureInterfaces(library.DISABLE_FIFO_IF | library.DISABLE_SOCK_IF | library.DISABLE_ALERT);
    problem = "pigpio cannot start, as when pigpiod is running: see journalctl -u 'pi-controller-pwm@*'";
    library.initialize();
    return library;
  } catch {
    return fail(problem);
  }
}

/** Feeds systemd's watchdog, which kills this process if it hangs. Node cannot open that kind of socket. */
function systemdNotifier(): () => void {
  if (process.env.NOTIFY_SOCKET === undefined) return () => {};
  const send = (load("koffi") as typeof Koffi)
    .load("libsystemd.so.0")
    .func("int sd_notify(int, const char *)");
  return () => void send(0, "READY=1\nWATCHDOG=1");
}

/** While a line pulses, its marker is a dangling link to its safe level, which outlives this process. */
function mark(line: number, target: string): void {
  const next = `${directory}/next`;
  rmSync(next, { force: true });
  symlinkSync(target, next);
  renameSync(next, markerOf(directory, line));
}

function hold(line: number, level = readlinkSync(markerOf(directory, line))): void {
  new pigpio.Gpio(line).digitalWrite(Number(level));
  pulsing.delete(line);
  mark(line, IDLE);
}

function pulse(line: number, safeLevel: string, hertz: number, steps: number): void {
  mark(line, safeLevel);
  pulsing.add(line);
  const pin = new pigpio.Gpio(line);
  // Both calls cut the current pulse short, even if they change nothing.
  if (pin.getPwmFrequency() !== hertz) pin.pwmFrequency(hertz);
  if (pin.getPwmRange() !== pin.getPwmRealRange()) pin.pwmRange(pin.getPwmRealRange());
  pin.pwmWrite(steps);
}

function obey(command: string): void {
  const [, sentMs, line, level, hertz, steps] = COMMAND.exec(command) ?? fail("The command is invalid");
  renewedMs = machineMs();
  if (renewedMs - Number(sentMs) > ANSWER_MS) fail("The command is too old");
  if (level !== undefined) {
    if (!DMA_LINES.includes(Number(line))) fail(`GPIO${line} is not on the header`);
    if (hertz === undefined) hold(Number(line), level);
    else pulse(Number(line), level, Number(hertz), Number(steps));
  }
  answer();
}

function answer(): void {
  notify();
  process.stdout.write("\n");
}

function check(): void {
  if (machineMs() - renewedMs > LEASE_MS) fail("The peer's lease has ended");
  // The output guard ends a signal by making its pin an input.
  for (const line of pulsing) if (new pigpio.Gpio(line).getMode() !== pigpio.Gpio.OUTPUT) hold(line);
}

process.on("exit", () => {
  for (const line of pulsing) hold(line);
  pigpio.terminate();
});
// systemd sends both to stop a service. pigpio's handler would exit, and leave each pin at whatever level it has.
process.on("SIGTERM", () => process.exit());
process.on("SIGCONT", check);
// Starting pigpio has stopped the DMA of any predecessor.
for (const line of DMA_LINES) if (!existsSync(markerOf(directory, line))) hold(line);
setInterval(check, CHECK_EVERY_MS);
answer();

let unfinished = "";
for await (const text of process.stdin.setEncoding("latin1")) {
  const commands = (unfinished + String(text)).split("\n");
  unfinished = commands.pop() ?? "";
  commands.forEach(obey);
  if (unfinished.length > MAX_COMMAND_LENGTH) fail("The command is too long");
}
process.exit();
