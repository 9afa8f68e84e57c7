// The spare sandbox: a unit whose supervisor waits for a run. ../runner/README.md has the design.
// Files are used synchronously here, so that no other call of the helper comes between checking the spare and taking it.
import { randomBytes } from "node:crypto";
import { existsSync, readFileSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { basename, join } from "node:path";
import { type RootAccess, runChecked, STOP_WITHIN_MS } from "@pi-controller/hosts";
import { SerialQueue } from "@pi-controller/runtime";
import { hasSupervisor, wakeSupervisor } from "../runner/control-pipe.ts";
import { machineSeconds, type RunSpec } from "../runner/run-spec.ts";
import { SPARE_LIFETIME_MS } from "../runner/runner.ts";
import { type SandboxShape, sandboxShapeOf } from "../runner/spare.ts";
import { placesOf, SPARE, supervisorCommand } from "./places.ts";
import { fingerprintOf, mountsFingerprintOf } from "./spare-fingerprints.ts";
import { stopUnit } from "./stop-unit.ts";
import { planUnit, type UnitFacts, unitOptions } from "./unit.ts";
import { gatherFacts } from "./unit-facts.ts";

/** With less, the memory of the spare and the helper is worth more than a quick start. */
const MIN_AVAILABLE_BYTES = 256 * 2 ** 20;
/** The supervisor waits this much longer than the spare is used, so that it never gives up just as a run comes. */
const WAIT_MARGIN_SECONDS = 10;

const spare = placesOf(SPARE);
/** Exists while the spare can be taken. It has the spare's fingerprint, its expiry in `machineSeconds`, and the fingerprint of its mounts. */
const OFFER = `${spare.live}/offer`;
/** The supervisor writes its process id here. */
const PID_FILE = `${spare.live}/pid`;
/** Preparing and dropping use the same directories. */
const changes = new SerialQueue();

/** Starts a spare for runs of this shape, unless there is one. @returns false if the machine is short of memory, or has no fingerprint */
export function prepareSpare(access: RootAccess, shape: SandboxShape): Promise<boolean> {
  return changes.run(async () => {
    const spec = placeholderRun(shape);
    const facts = await gatherFacts(access, spec);
    const { files, properties } = planUnit(spec, facts);
    const fingerprint = fingerprintOf(properties);
    if (fingerprint === undefined) return false;
    if (offeredFingerprint() === fingerprint) return true;
    await discard(access);
    // Scratch space that is cut down to the available memory would have another size for each run.
    if (facts.availableBytes < Math.max(MIN_AVAILABLE_BYTES, 2 * shape.limits.diskBytes)) return false;

    const { unit } = placesOf(`sandbox-${randomBytes(8).toString("hex")}`);
    const expiresAtSeconds = machineSeconds() + SPARE_LIFETIME_MS / 1_000;
    const command = [
      ...supervisorCommand("wait", spare),
      String(SPARE_LIFETIME_MS / 1_000 + WAIT_MARGIN_SECONDS),
    ];
    try {
      await access.write(spare.unitNameFile, unit, 0o644);
      // The unit mounts some of these. Their content comes with the run.
      for (const { mode, path } of files) writeFileSync(path, "", { mode });
      const options = unitOptions(unit, "Pi-Controller job sandbox", properties);
      await runChecked(access, "systemd-run", [...options, ...command], { timeoutMs: STOP_WITHIN_MS });
      writeFileSync(OFFER, `${fingerprint} ${expiresAtSeconds} ${mountsFingerprintOf(PID_FILE)}`, {
        mode: 0o600,
      });
      return true;
    } catch (error) {
      await discard(access);
      throw error;
    }
  });
}

/** Whether a spare is waiting for a run. */
export async function hasSpare(): Promise<boolean> {
  return offeredFingerprint() !== undefined;
}

/** Removes what is left of a spare that has expired, died or had its mounts changed. One that is still waiting stays. */
export function dropSpare(access: RootAccess): Promise<void> {
  return changes.run(async () => {
    if (offeredFingerprint() === undefined) await discard(access);
  });
}

/**
 * Starts a run in the spare, if that is the very sandbox that the run would get now.
 *
 * @returns false if it is not, or there is none; nothing has changed then
 */
export function startInSpare(spec: RunSpec, facts: UnitFacts): boolean {
  const { live, state } = placesOf(spec.id);
  const offered = offeredFingerprint();
  if (offered === undefined || sandboxShapeOf(spec) === undefined || existsSync(state)) return false;
  if (offered !== fingerprintOf(planUnit({ ...spec, id: SPARE }, facts).properties)) return false;
  rmSync(OFFER);
  // In place, because replacing a file would undo its mount.
  for (const { mode, path, text } of planUnit(spec, facts).files)
    writeFileSync(join(spare.live, basename(path)), text, { mode });
  // The unit's mounts move with these directories. The supervisor reads nothing before the last one has its new name.
  renameSync(spare.state, state);
  renameSync(spare.live, live);
  wakeSupervisor(live);
  return true;
}

/** @returns undefined unless a spare is alive, unused and not expired, and has the mounts that it started with */
function offeredFingerprint(): string | undefined {
  if (!existsSync(OFFER) || !existsSync(spare.state) || !hasSupervisor(spare.live)) return undefined;
  const [fingerprint, expiresAtSeconds, mounts = ""] = readFileSync(OFFER, "utf8").split(" ");
  const isUsable = machineSeconds() < Number(expiresAtSeconds) && mounts === mountsFingerprintOf(PID_FILE);
  return isUsable ? fingerprint : undefined;
}

function placeholderRun(shape: SandboxShape): RunSpec {
  const program: RunSpec["program"] = { kind: "command", argv: [] };
  return { ...shape, id: SPARE, program, env: {}, inputs: [], outputs: [], asRoot: false, hasPins: false };
}

async function discard(access: RootAccess): Promise<void> {
  rmSync(OFFER, { force: true });
  await stopUnit(access, spare);
  for (const path of [spare.live, spare.state]) await access.remove(path);
}
