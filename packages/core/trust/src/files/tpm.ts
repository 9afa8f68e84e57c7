import { execFile } from "node:child_process";
import { existsSync } from "node:fs";
import { mkdtemp, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { MeshError } from "@pi-controller/schema";
import * as z from "zod";

/** With the kernel's resource manager; Debian's package tpm-udev opens it to the group `tss`. */
const DEVICE = "/dev/tpmrm0";
/** A slow chip takes a second to make a key. */
const WITHIN_MS = 30_000;

/**
 * The storage key, which the chip makes anew of its own seed each time (TCG TPM 2.0 Provisioning Guidance, section 7.5.1): all of it is
 * said, since another template would make another key.
 */
const PRIMARY = ["--hierarchy=o", "--hash-algorithm=sha256", "--key-algorithm=ecc256:aes128cfb"];
/** Leaves neither this chip nor its parent, and wrong attempts lock nothing. */
const ATTRIBUTES = "fixedtpm|fixedparent|noda|userwithauth";

/** A secret that one chip alone opens, as that chip gave it out; base64. */
export const tpmSealedSchema = z.object({ public: z.string(), private: z.string() });
export type TpmSealed = z.infer<typeof tpmSealedSchema>;

export type Environment = Readonly<Record<string, string | undefined>>;

/** Whether this machine has a TPM 2.0. `TPM2TOOLS_TCTI` names another way to one, as tpm2-tools have it. */
export function hasTpm({ TPM2TOOLS_TCTI: way }: Environment): boolean {
  return way !== undefined || existsSync(DEVICE);
}

/** @param secret 128 bytes at most. @throws MeshError UNAVAILABLE with what the chip says, FAILED_PRECONDITION without its programs */
export function sealInTpm(secret: Uint8Array, env: Environment): Promise<TpmSealed> {
  return withPrimary(env, async (directory, tpm) => {
    const [publicPart, privatePart] = [join(directory, "public"), join(directory, "private")];
    const parts = [`--public=${publicPart}`, `--private=${privatePart}`];
    // By standard input: everybody sees arguments.
    const object = ["--hash-algorithm=sha256", `--attributes=${ATTRIBUTES}`, "--sealing-input=-"];
    await tpm("tpm2_create", [...object, ...parts], secret);
    return { public: await readFile(publicPart, "base64"), private: await readFile(privatePart, "base64") };
  });
}

/** @throws MeshError as `sealInTpm`: also when another chip has sealed it, or this one was cleared since */
export function openInTpm(sealed: TpmSealed, env: Environment): Promise<Uint8Array> {
  return withPrimary(env, async (directory, tpm) => {
    const [publicPart, privatePart] = [join(directory, "public"), join(directory, "private")];
    await writeFile(publicPart, sealed.public, "base64");
    await writeFile(privatePart, sealed.private, "base64");
    const context = join(directory, "sealed");
    await tpm("tpm2_load", [
      `--public=${publicPart}`,
      `--private=${privatePart}`,
      `--key-context=${context}`,
    ]);
    return run("tpm2_unseal", [`--object-context=${context}`], env);
  });
}

type Tool = (program: string, args: readonly string[], input?: Uint8Array) => Promise<Uint8Array>;

/** @param use gets a directory that is removed afterwards, and what runs a program below the storage key */
async function withPrimary<Result>(
  env: Environment,
  use: (directory: string, tpm: Tool) => Promise<Result>,
): Promise<Result> {
  const directory = await mkdtemp(join(tmpdir(), "pi-controller-tpm-"));
  try {
    const parent = join(directory, "primary");
    await run("tpm2_createprimary", [...PRIMARY, `--key-context=${parent}`], env);
    return await use(directory, (program, args, input) =>
      run(program, [`--parent-context=${parent}`, ...args], env, input),
    );
  } finally {
    await rm(directory, { recursive: true, force: true });
  }
}

function run(
  program: string,
  args: readonly string[],
  env: Environment,
  input?: Uint8Array,
): Promise<Uint8Array> {
  return new Promise((resolve, reject) => {
    const options = {
      encoding: "buffer",
      timeout: WITHIN_MS,
      env: { TPM2TOOLS_TCTI: `device:${DEVICE}`, ...env },
    } as const;
    const child = execFile(program, args, options, (error, stdout, stderr) => {
      if (error === null) return resolve(stdout);
      const isMissing = error.code === "ENOENT";
      // The last line but one says what the chip answered; the last one that the program failed.
      const said = String(stderr).trim().split("\n").slice(-2, -1).join("") || error.message;
      const message = isMissing
        ? "The programs for the TPM are missing: sudo apt install tpm2-tools"
        : `${program}: ${said.replace(/^ERROR: /, "")}`;
      reject(new MeshError(isMissing ? "FAILED_PRECONDITION" : "UNAVAILABLE", message, { cause: error }));
    });
    // One that ends early reads no more: its exit code says why.
    child.stdin?.on("error", () => {}).end(input);
  });
}
