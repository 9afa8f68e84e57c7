// The handovers of the node itself: its name, its vote on locks, and its interfaces.
import { savedNodeSchema } from "@pi-controller/feature/backup";
import { listVoters, resetVoters } from "@pi-controller/locks/contract";
import { headerInterfaces, setInterface } from "@pi-controller/machine/contract";
import type { Handover, Task } from "@pi-controller/nodes";
import { updateNode } from "@pi-controller/nodes/contract";
import { POWER_SUBJECT, restartNodes } from "@pi-controller/power/contract";
import { boardSchema, type Labels, MeshError, type NodeView } from "@pi-controller/schema";
import type * as z from "zod";
import type { HandoverComponents } from "./components.ts";

const namesSchema = savedNodeSchema.pick({ displayName: true, labels: true });

export function nameHandover({ calls, roster }: HandoverComponents): Handover<z.infer<typeof namesSchema>> {
  const find = (node: string): NodeView | undefined => roster.all().find(({ id }) => id === node);
  const labelsOf = (node: NodeView | undefined): Labels => ({ ...node?.labels, ...node?.labelTexts });
  return {
    name: "name",
    schema: namesSchema,
    save: (node) => ({ displayName: find(node)?.displayName, labels: labelsOf(find(node)) }),
    tasks({ call, keepName, newNode, oldName }, saved) {
      const current = find(newNode);
      const update = (change: object) => async (): Promise<void> => {
        await calls.call(updateNode, { id: newNode, ...change }, call);
      };
      const tasks: Task[] = [];
      if (!keepName) {
        const run = update({ name: oldName, displayName: saved?.displayName });
        tasks.push({
          key: "name",
          title: `Give ${current?.name} the name ${saved?.displayName ?? oldName}`,
          run,
        });
      }
      const added = Object.entries(saved?.labels ?? {}).filter(
        ([key]) => !Object.hasOwn(labelsOf(current), key),
      );
      if (added.length > 0) {
        const run = update({ labels: { ...saved?.labels, ...labelsOf(current) } });
        tasks.push({
          key: "labels",
          title: `Add the labels ${added.map((pair) => pair.join("=")).join(", ")}`,
          run,
        });
      }
      return tasks;
    },
    remarks: ({ keepName, newNode, oldName, stolen }) =>
      stolen && (!keepName || find(newNode)?.board?.hostname === oldName)
        ? [
            `Browsers still accept the stolen card's certificate for ${oldName}, so give the new node another name and host name.`,
          ]
        : [],
  };
}

/** A mesh of two has one voter. Any larger set of voters replaces a revoked one by itself. */
export function votersHandover({ calls }: HandoverComponents): Handover {
  return {
    name: "locks",
    async tasks({ call, oldNode }) {
      const { items } = await calls.call(listVoters, {}, call);
      if (items.length !== 1 || items[0]?.id !== oldNode) return [];
      const run = async (password: () => string): Promise<void> => {
        await calls.call(resetVoters, { password: password() }, call);
      };
      return [{ key: "voters", title: "Choose new lock voters, which grant locks after five minutes", run }];
    },
  };
}

const busesSchema = boardSchema.pick({
  family: true,
  i2cBuses: true,
  pwmChips: true,
  spiDevices: true,
  uarts: true,
});
type Buses = z.infer<typeof busesSchema>;
type InterfaceName = keyof typeof headerInterfaces;

/** The old card's config.txt is gone, so its interfaces are told from the devices that its kernel had. */
export function interfacesHandover({ boardOf, calls }: HandoverComponents): Handover<Buses> {
  return {
    name: "interfaces",
    schema: busesSchema,
    isOrdered: true,
    save: (node) => busesSchema.safeParse(boardOf(node)).data,
    tasks({ call, newNode }, saved) {
      const board = boardOf(newNode);
      if (board === undefined)
        throw new MeshError("UNAVAILABLE", "The new node has not described its board yet");
      const changes = (saved === undefined ? [] : missingInterfaces(saved, board)).map(
        (name): Task => ({
          key: name,
          title: `Turn on ${headerInterfaces[name].label}`,
          async run(password) {
            await calls.call(setInterface, { id: newNode, name, enabled: true, password: password() }, call);
          },
        }),
      );
      const restart: Task = {
        key: "restart",
        title: "Restart the new node",
        subject: POWER_SUBJECT,
        run: async (password) =>
          (await calls.call(restartNodes, { nodes: [newNode], password: password() }, call)).id,
      };
      return changes.length === 0 ? [] : [...changes, restart];
    },
    remarks: ({ newNode }, saved) =>
      saved !== undefined && saved.pwmChips.length > 0 && saved.family !== boardOf(newNode)?.family
        ? ["The new Pi is another model. If you used hardware PWM, turn it on yourself."]
        : [],
  };
}

/** Sensors start 1-Wire by themselves. */
function missingInterfaces(old: Buses, now: Buses): InterfaceName[] {
  const lacks = (has: (board: Buses) => boolean): boolean => has(old) && !has(now);
  const checks: readonly (readonly [InterfaceName, boolean])[] = [
    ["i2c", lacks(({ i2cBuses }) => i2cBuses.includes(1))],
    ["spi", lacks(({ spiDevices }) => spiDevices.includes("0.0"))],
    ["uart", lacks(({ uarts = [] }) => uarts.length > 0)],
    // Some models have a PWM chip for their fan.
    ["pwm", old.family === now.family && old.pwmChips.length > now.pwmChips.length],
  ];
  return checks.filter(([, isMissing]) => isMissing).map(([name]) => name);
}
