import { spawn } from "node:child_process";

/** Includes Debian's directories for root's tools, which any user can run on their own files. */
const PATH = `${process.env.PATH ?? ""}:/usr/sbin:/sbin`;

export interface ProgramOutput {
  readonly code: number;
  readonly stdout: Buffer;
  readonly stderr: string;
}

export interface ProgramOptions {
  readonly directory: string;
  readonly input?: string | Buffer;
  /** File descriptor that gets the output instead. */
  readonly output?: number;
  /** The Debian package that provides the program. */
  readonly debianPackage: string;
}

/**
 * Runs a program to its end, without a shell.
 *
 * @throws Error that says what to install when there is no such program
 */
export function runProgram(
  [program = "", ...args]: readonly string[],
  { directory, input = "", output, debianPackage }: ProgramOptions,
): Promise<ProgramOutput> {
  const { promise, resolve, reject } = Promise.withResolvers<ProgramOutput>();
  const env = { ...process.env, PATH, LC_ALL: "C.UTF-8" };
  const child = spawn(program, args, { cwd: directory, env, stdio: ["pipe", output ?? "pipe", "pipe"] });
  const stdout: Buffer[] = [];
  const stderr: Buffer[] = [];
  child.stdout?.on("data", (chunk: Buffer) => stdout.push(chunk));
  child.stderr?.on("data", (chunk: Buffer) => stderr.push(chunk));
  child.on("error", (error: NodeJS.ErrnoException) => {
    const missing = `${program} is missing: install the Debian package ${debianPackage}`;
    reject(error.code === "ENOENT" ? new Error(missing) : error);
  });
  child.on("close", (code) =>
    resolve({ code: code ?? 1, stdout: Buffer.concat(stdout), stderr: Buffer.concat(stderr).toString() }),
  );
  // A program that does not read its input has closed it.
  child.stdin?.on("error", () => undefined);
  child.stdin?.end(input);
  return promise;
}
