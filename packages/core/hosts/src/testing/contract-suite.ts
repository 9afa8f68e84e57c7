import { MeshError } from "@pi-controller/schema";
import { afterEach, beforeEach, describe, expect } from "vitest";
import { createClient, type RootActionSet, type RootClientFactory } from "../root-action.ts";

/** A machine behind one adapter: the root helper, SSH or the simulation. */
export interface MachineUnderTest {
  readonly rootClient: RootClientFactory;
  readonly simulated: boolean;
  /** One of the machine's addresses. */
  readonly address: string;
  /** A folder on the caller's side, for files to send to the machine. */
  readonly directory: string;
  /** Returns those of the paths that exist on the machine. */
  readonly existing: (paths: readonly string[]) => Promise<readonly string[]>;
  /** Writes a file on the machine without going through an action. */
  readonly put: (path: string, text: string) => Promise<void>;
  readonly stop: () => Promise<void>;
}

/**
 * Declares the tests that a set of actions must pass behind every adapter. `machine`, and every client created from it,
 * always refers to the machine of the running test.
 *
 * A feature exports its suite as `contractSuite` from `src/root/contract-suite.ts`, where test/e2e/hosts.test.ts finds it
 * and runs it on a real machine.
 */
export type ContractSuite = (machine: Omit<MachineUnderTest, "stop">) => void;

/** How long a machine may take to reach a state. */
export const WITHIN_MS = 60_000;

/** Runs a suite, with a machine from `start` for each test. */
export function describeContract(
  name: string,
  suite: ContractSuite,
  start: () => Promise<MachineUnderTest>,
): void {
  describe(name, { timeout: 2 * WITHIN_MS }, () => {
    let current: MachineUnderTest;
    beforeEach(async () => {
      current = await start();
    }, WITHIN_MS);
    afterEach(async () => current.stop(), WITHIN_MS);

    const call = (set: RootActionSet, action: string, argument: unknown) => {
      const methods = current.rootClient(set) as Record<string, (argument: unknown) => Promise<unknown>>;
      return methods[action]?.(argument) ?? Promise.reject(new Error(`No action ${action}`));
    };
    suite({
      rootClient: (set) => createClient(set, (_action, argument, action) => call(set, action, argument)),
      get simulated() {
        return current.simulated;
      },
      get address() {
        return current.address;
      },
      get directory() {
        return current.directory;
      },
      existing: (paths) => current.existing(paths),
      put: (path, text) => current.put(path, text),
    });
  });
}

/** Expects a call to fail with a MeshError, and returns that error. */
export async function refusal(call: Promise<unknown>): Promise<MeshError> {
  const error = await call.then(
    () => undefined,
    (reason: unknown) => reason,
  );
  expect(error).toBeInstanceOf(MeshError);
  return error as MeshError;
}
