import { spawn } from "node:child_process";

/** A program that still runs after its SIGTERM for so long is killed. */
const STOP_WITHIN_S = 10;

/**
 * Runs "$@" and ends it when standard input is closed: by us, or by the system when this process was killed. So no
 * simulated machine outlives its peer.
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
  /** Has it end; resolves when it has. */
  stop(): Promise<void>;
}

/** Starts a program that ends at the latest with this process. @param onLine gets each line that it writes */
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
