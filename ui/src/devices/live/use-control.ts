import { commandsOf, expectedRefusal, titleOf } from "@pi-controller/device-model";
import type { Device } from "@pi-controller/devices/contract";
import { operating } from "@pi-controller/devices/contract/rights";
import { type Rule, rulesAllow } from "@pi-controller/schema";
import { useLayoutEffect, useMemo, useRef, useState } from "preact/hooks";
import { usePrincipal } from "../../context.ts";
import { namesIn, withDisplayNames } from "../display-names.ts";
import { lockoutOf } from "../protection.ts";
import { confirmationOf } from "../texts.ts";
import { commandQueue, type Operator } from "./command-queue.ts";
import type { Command, ListedDevice } from "./device-store.ts";
import { useDeviceStore } from "./use-devices.ts";

/** A command that waits for the user's consent. */
interface Confirmation extends ReturnType<typeof confirmationOf> {
  readonly answer: (isConfirmed: boolean) => void;
}

export interface Control {
  /** Whether the device takes commands, and the user may operate it. */
  readonly allowed: boolean;
  readonly busy: boolean;
  /** Why the last command failed. */
  readonly problem: string | null;
  /** `ControlFeedback` shows it. */
  readonly confirmation: Confirmation | null;
  /** Resolves once this command, or a later one that replaced it, has been answered or cancelled, or waits for an interlock. */
  readonly send: (command: Command) => Promise<void>;
}

/** Sends commands to a device, one at a time, so that they cannot overtake each other. It asks first if the device wants that. */
export function useControl(device: ListedDevice): Control {
  const store = useDeviceStore();
  const control = useControlThrough(
    store,
    { ...device, state: store.stateOf(device.name) },
    usePrincipal().rules,
  );
  const problem = control.problem && withDisplayNames(control.problem, namesIn(store.devices.peek() ?? []));
  return { ...control, problem };
}

/** Like `useControl`, for a page that has no session. */
export function useControlThrough(store: Operator, device: Device, rules: readonly Rule[]): Control {
  const { name } = device;
  const [busy, setBusy] = useState(false);
  const [problem, setProblem] = useState<string | null>(null);
  const [confirmation, setConfirmation] = useState<Confirmation | null>(null);
  const isMounted = useRef(true);
  useLayoutEffect(
    () => () => {
      isMounted.current = false;
    },
    [],
  );
  const isLockedOut = lockoutOf(device.state) !== undefined;
  // A refusal is out of date once the block or trip has ended.
  useLayoutEffect(() => {
    if (!isLockedOut) setProblem(null);
  }, [isLockedOut]);
  const isReachable = device.state.status !== "unknown";
  // So is a failure once the device's node is back.
  useLayoutEffect(() => {
    if (isReachable) setProblem(null);
  }, [isReachable]);
  const write = useMemo(
    () => commandQueue(store, name, { isMounted: () => isMounted.current, setProblem }),
    [store, name],
  );
  const ask = (command: Command): Promise<boolean> =>
    new Promise<boolean>((answer) => setConfirmation({ ...confirmationOf(device, command), answer })).finally(
      () => setConfirmation(null),
    );
  const send = async (command: Command): Promise<void> => {
    // A cover would keep moving while the question waits.
    if (device.confirm === true && command.value !== "stop") {
      const refusal = expectedRefusal(device, command.value);
      if (refusal !== undefined) return setProblem(refusal);
      if (!(await ask(command))) return;
    }
    setBusy(true);
    await write(command);
    setBusy(false);
  };
  return {
    allowed: commandsOf(device) !== undefined && rulesAllow(rules, operating(name)),
    busy,
    // The node starts a refusal with the device's name, which a family member has never seen.
    problem: problem?.startsWith(`${name} `) ? titleOf(device) + problem.slice(name.length) : problem,
    confirmation,
    send,
  };
}
