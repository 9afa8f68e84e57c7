import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { closeSync, mkdirSync, openSync, writeFileSync } from "node:fs";
import { log } from "./log.ts";
import type { Machine } from "./machine.ts";

const RESTART_AFTER_MS = 1000;
const STOP_WITHIN_MS = 5000;

export interface ComponentOptions {
  /** Names its log, `/var/log/k3s-NAME.log`, and its pid file, `/run/k3s/NAME.pid`. */
  readonly name: string;
  readonly program: string;
  /** Flags without their dashes. A list gives a flag with commas, and undefined leaves it out. */
  readonly flags: Readonly<Record<string, string | number | boolean | readonly string[] | undefined>>;
  /** The user's flags, as in `--kubelet-arg max-pods=20`. They override ours. */
  readonly extraFlags?: readonly string[];
  readonly cwd?: string;
  /** Searched before the PATH, for programs that it starts. */
  readonly path?: readonly string[];
  /** Whether it gets time to shut down. Datastores need that; the rest would only delay a stop. */
  readonly stopsGracefully?: boolean;
  /** Called instead of a restart when it exits by itself. */
  readonly onExit?: (code: number | null) => void;
}

const running = new Map<ChildProcess, ComponentOptions>();
let isStopping = false;

/**
 * Runs one of the real programs that K3s has built in, and restarts it when it exits. It never outlives this process.
 *
 * @throws FatalError if the machine does not have the program
 */
export function startComponent(machine: Machine, options: ComponentOptions): void {
  if (isStopping) return;
  const { name, program, cwd, path = [], onExit } = options;
  for (const directory of ["/var/log", "/run/k3s"]) mkdirSync(machine.path(directory), { recursive: true });
  const logFile = componentLog(machine, name);
  const output = openSync(logFile, "a", 0o600);
  // Without NOTIFY_SOCKET: only this process may tell systemd that K3s is ready.
  const env = {
    PATH: [...path, ...machine.programDirectories, process.env.PATH].join(":"),
    // Tests have more memory than CPU time, so these Go programs collect garbage less often.
    GOGC: "400",
  };
  const command = ["--pdeathsig", "KILL", machine.program(program), ...argumentsOf(options)];
  const child = spawn("setpriv", command, { cwd, env, stdio: ["ignore", output, output] });
  closeSync(output);
  writeFileSync(machine.path(`/run/k3s/${name}.pid`), `${child.pid}\n`);
  running.set(child, options);
  child.on("exit", (code) => {
    running.delete(child);
    if (isStopping) return;
    if (onExit !== undefined) return onExit(code);
    log.error(`${name} exited, see ${logFile}`);
    setTimeout(() => startComponent(machine, options), RESTART_AFTER_MS);
  });
}

export function componentLog(machine: Machine, name: string): string {
  return machine.path(`/var/log/k3s-${name}.log`);
}

/** Stops all components for good, and resolves when their ports and files are free. */
export async function stopComponents(): Promise<void> {
  isStopping = true;
  await Promise.all(
    [...running].map(([child, { stopsGracefully }]) => {
      child.kill(stopsGracefully ? "SIGTERM" : "SIGKILL");
      setTimeout(() => child.kill("SIGKILL"), STOP_WITHIN_MS);
      return once(child, "exit");
    }),
  );
}

function argumentsOf({ flags, extraFlags = [] }: ComponentOptions): string[] {
  const ours = Object.entries(flags).flatMap(([name, value]) =>
    value === undefined ? [] : [`${name}=${String(value)}`],
  );
  return [...ours, ...extraFlags].map((flag) => `--${flag}`);
}
