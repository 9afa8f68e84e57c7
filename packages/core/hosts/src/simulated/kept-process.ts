import { spawn } from "node:child_process";

/** The time between SIGTERM and SIGKILL. */
const STOP_WITHIN_S = 10;

/**
 * Runs "$@" and stops it when standard input closes, which also happens when this process is killed. So no simulated
 * machine outlives its peer.
 */
const KEEPER = `exec 3<&0
"$@" </dev/null 3<&- &
child=$!
{
  cat <&3
  kill "$child"
  left=${STOP_WITHIN_S * 10}
  while [ "$left" -gt 0 ]; do sleep 0.1; left=$((left - 1)); done
  kill -9 "$child"
} >/dev/null 2>&1 &
keeper=$!
exec 3<&-
wait "$child"
status=$?
kill "$keeper"
exit "$status"
`;

export interface KeptProcess {
  /** Resolves with the exit code when the program has ended, for whatever reason. */
  readonly ended: Promise<number>;
  /** Stops the program, and resolves when it has exited. */
  stop(): Promise<void>;
}

/** Starts a program that does not outlive this process. @param onLine receives each line of its output */
export function startKept(
  command: readonly string[],
  env: Readonly<Record<string, string>>,
  onLine: (line: string) => void,
): KeptProcess {
  const child = spawn("/bin/sh", ["-c", KEEPER, "sh", ...command], { env, cwd: "/", stdio: "pipe" });
  for (const stream of [child.stdout, child.stderr]) {
    let rest = "";
    stream.setEncoding("utf8").on("data", (text: string) => {
      const lines = (rest + text).split("\n");
      rest = (lines.pop() ?? "").slice(-10_000);
      lines.forEach(onLine);
    });
  }
  child.stdin.on("error", () => undefined);
  const ended = new Promise<number>((resolve) => {
    child.on("error", () => resolve(127));
    child.on("exit", (code) => {
      child.stdin.destroy();
      resolve(code ?? 128);
    });
  });
  return {
    ended,
    async stop() {
      child.stdin.end();
      await ended;
    },
  };
}
