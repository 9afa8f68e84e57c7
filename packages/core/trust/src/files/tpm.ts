import { execFile } from "node:child_process";
import { existsSync } from "node:fs";
import { mkdtemp, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { MeshError } from "@pi-controller/schema";
import * as z from "zod";

/** The kernel's TPM resource manager. Debian's tpm-udev package gives the group `tss` access. */
const DEVICE = "/dev/tpmrm0";
/** A slow chip takes a second to generate a key. */
const WITHIN_MS = 30_000;

/**
 * Template of the storage key, which the chip derives from its seed each time (TCG TPM 2.0 Provisioning Guidance,
 * section 7.5.1). Every option is explicit, because a different template would give a different key.
 */
const PRIMARY = ["--hierarchy=o", "--hash-algorithm=sha256", "--key-algorithm=ecc256:aes128cfb"];
/** Binds the object to this chip and parent, and exempts it from dictionary attack lockout. */
const ATTRIBUTES = "fixedtpm|fixedparent|noda|userwithauth";

/** A secret that only one chip can unseal, as that chip returned it, in base64. */
export const tpmSealedSchema = z.object({ public: z.string(), private: z.string() });
export type TpmSealed = z.infer<typeof tpmSealedSchema>;

export type Environment = Readonly<Record<string, string | undefined>>;

/** Whether this machine has a TPM 2.0. `TPM2TOOLS_TCTI` selects another transport, as in tpm2-tools. */
export function hasTpm({ TPM2TOOLS_TCTI: way }: Environment): boolean {
  return way !== undefined || existsSync(DEVICE);
}

/**
 * @param secret at most 128 bytes
 * @throws MeshError UNAVAILABLE with the chip's error, FAILED_PRECONDITION if tpm2-tools is missing
 */
export function sealInTpm(secret: Uint8Array, env: Environment): Promise<TpmSealed> {
  return withPrimary(env, async (directory, tpm) => {
    const [publicPart, privatePart] = [join(directory, "public"), join(directory, "private")];
    const parts = [`--public=${publicPart}`, `--private=${privatePart}`];
    // Pass the secret on standard input, because arguments are visible to all users.
    const object = ["--hash-algorithm=sha256", `--attributes=${ATTRIBUTES}`, "--sealing-input=-"];
    await tpm("tpm2_create", [...object, ...parts], secret);
    return { public: await readFile(publicPart, "base64"), private: await readFile(privatePart, "base64") };
  });
}

/** @throws MeshError as `sealInTpm`, including if another chip sealed it or this one has been cleared */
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

/** @param use receives a temporary directory, and a function that runs a tool under the storage key */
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
      // The second-to-last line has the chip's error; the last only says that the program failed.
      const said = String(stderr).trim().split("\n").slice(-2, -1).join("") || error.message;
      const message = isMissing
        ? "The TPM tools are not installed: sudo apt install tpm2-tools"
        : `${program}: ${said.replace(/^ERROR: /, "")}`;
      reject(new MeshError(isMissing ? "FAILED_PRECONDITION" : "UNAVAILABLE", message, { cause: error }));
    });
    // Ignore write errors from a program that exits early; its exit code gives the reason.
    child.stdin?.on("error", () => {}).end(input);
  });
}
