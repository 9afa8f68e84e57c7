import { spawn } from "node:child_process";
import { MeshError } from "@pi-controller/schema";
import {
  MAX_OUTPUT_BYTES,
  NOT_FOUND_EXIT_CODE,
  type ProgramResult,
  type RunOptions,
} from "../root-access.ts";

const DEFAULT_TIMEOUT_MS = 30_000;

/**
 * Implements `RootAccess.run` on this machine.
 *
 * @param env the program's entire environment
 */
export function runProgram(
  program: string,
  args: readonly string[],
  { input = "", timeoutMs = DEFAULT_TIMEOUT_MS }: RunOptions,
  env: Readonly<Record<string, string>>,
): Promise<ProgramResult> {
  const { promise, resolve, reject } = Promise.withResolvers<ProgramResult>();
  const child = spawn(program, args, { env, cwd: "/", stdio: "pipe" });
  const fail = (error: MeshError) => {
    child.kill("SIGKILL");
    // Its children may keep the pipes open indefinitely.
    for (const stream of [child.stdin, child.stdout, child.stderr]) stream.destroy();
    reject(error);
  };
  const late = `${program} took longer than ${timeoutMs / 1_000} s on this machine`;
  const timer = setTimeout(() => fail(new MeshError("DEADLINE_EXCEEDED", late)), timeoutMs);
  const tooMuch = () =>
    fail(new MeshError("INTERNAL", `${program} produced too much output on this machine`));
  const stdout = collectOutput(child.stdout, tooMuch);
  const stderr = collectOutput(child.stderr, tooMuch);
  child.on("error", (error: NodeJS.ErrnoException) => {
    clearTimeout(timer);
    if (error.code === "ENOENT") {
      resolve({ exitCode: NOT_FOUND_EXIT_CODE, stdout: "", stderr: `${program}: not found` });
    } else {
      reject(new MeshError("INTERNAL", `Could not run ${program} on this machine: ${error.code}`));
    }
  });
  child.on("close", (code) => {
    clearTimeout(timer);
    resolve({ exitCode: code ?? 128, stdout: stdout(), stderr: stderr() });
  });
  // A program that does not read its input has closed it.
  child.stdin.on("error", () => undefined);
  child.stdin.end(input);
  return promise;
}

/** Collects a program's output, up to `MAX_OUTPUT_BYTES`. @returns a function that returns the text so far */
export function collectOutput(stream: NodeJS.ReadableStream, onTooMuch: () => void): () => string {
  const chunks: Buffer[] = [];
  let length = 0;
  stream.on("data", (chunk: Buffer) => {
    length += chunk.length;
    if (length <= MAX_OUTPUT_BYTES) chunks.push(chunk);
    else onTooMuch();
  });
  return () => Buffer.concat(chunks).toString("utf8");
}
