import { getNodeWear } from "@pi-controller/nodes/contract";
import { listReservations } from "@pi-controller/pins/contract";
import { type Board, formatDiskBytes, type NodeView, type NodeWear } from "@pi-controller/schema";
import { LoadedContent } from "../components/loaded-content.tsx";
import { CodeList, type Fact, Facts, Panel } from "../components/panel.tsx";
import { newestEvent } from "../events/event-feed.ts";
import { formatBytes } from "../format/quantity.ts";
import { formatClockError, formatMoment } from "../format/time.ts";
import { pinsPath } from "../route/route.ts";
import { useLoaded, useSession } from "../session/session-context.ts";

/** What a node is: its membership and, when it has told, its board. */
export function NodeFacts({ node }: { readonly node: NodeView }) {
  return (
    <div class="columns">
      <Panel title="Node">
        <Facts facts={nodeFacts(node)} />
      </Panel>
      <Panel title="Board">
        {node.board === null ? (
          <p class="muted">Not known yet: the node has not reported its hardware.</p>
        ) : (
          <Facts facts={boardFacts(node.board)} />
        )}
      </Panel>
    </div>
  );
}

function nodeFacts(node: NodeView): readonly Fact[] {
  const { membership } = node;
  const peer = node.kind === "peer";
  return [
    ["Id", <code key="id">{node.id}</code>],
    ["Kind", peer ? "peer" : "registered by hand"],
    peer && ["Version", node.version ?? "unknown"],
    peer && ["Boot epoch", `${membership.bootEpoch} (increases with every start)`],
    peer && ["Incarnation", `${membership.incarnation} (increases when it refutes a suspicion)`],
    peer && ["Private keys", node.keysInTpm === true ? "in the TPM of the machine" : "on its disk"],
    node.clockBehindByMs !== undefined && [
      "Clock",
      `${formatClockError(node.clockBehindByMs)}: it needs a time server`,
    ],
    node.address !== undefined && ["Address", <code key="address">{node.address}</code>],
    node.macAddress !== undefined && ["MAC address", <code key="mac">{node.macAddress}</code>],
    peer && ["Mesh addresses", list(node.addresses)],
    peer && ["API", list(node.apiUrls)],
    ["Joined", formatMoment(node.createdAt)],
    ["Changed", formatMoment(node.updatedAt)],
  ];
}

function list(values: readonly string[]) {
  if (values.length === 0) return <span class="muted">unknown</span>;
  return <CodeList texts={values} />;
}

function boardFacts(board: Board): readonly Fact[] {
  const listed = <Item,>(items: readonly Item[], textOf: (item: Item) => string) =>
    items.map(textOf).join(", ") || <span class="muted">none</span>;
  const diskText = ({ name, type, bytes, root }: Board["storage"][number]) =>
    `${name} (${type}, ${formatBytes(bytes)}${root ? ", root" : ""})`;
  return [
    ["Model", board.simulated ? `${board.model} (simulated)` : board.model],
    board.revision !== "" && ["Revision", <code key="revision">{board.revision}</code>],
    board.serial !== undefined && ["Serial", <code key="serial">{board.serial}</code>],
    ["Processor", `${board.cpuCores} cores, ${board.architecture}`],
    ["Memory", formatBytes(board.memoryBytes)],
    ["Host name", board.hostname],
    ["System", board.operatingSystem],
    ["Kernel", board.kernel],
    ["GPIO", listed(board.gpioChips, ({ name, label, lines }) => `${name} (${label}, ${lines} lines)`)],
    ["I2C buses", listed(board.i2cBuses, (bus) => `i2c-${bus}`)],
    ["SPI devices", listed(board.spiDevices, (device) => `spidev${device}`)],
    ["PWM", listed(board.pwmChips, ({ name, channels }) => `${name} (${channels} channels)`)],
    ["Storage", listed(board.storage, diskText)],
  ];
}

/** How the node's disk wears out. Nothing while the node cannot be asked: its state says so. */
export function WearPanel({ id }: { readonly id: string }) {
  const { value } = useLoaded((client, call) => client.call(getNodeWear, { id }, call), [id]);
  if (value === null) return null;
  const isAlarming = value.state === "near-end" || value.state === "wears-fast";
  return (
    <Panel title="Wear of the disk">
      <p class={isAlarming ? "warning" : undefined}>{value.summary}</p>
      <Facts facts={wearFacts(value)} />
    </Panel>
  );
}

function wearFacts({ dailyBytes, usedPercent, writtenBytes }: NodeWear): readonly Fact[] {
  const perDay = (bytes: number | null) =>
    bytes === null ? "not known yet" : `${formatDiskBytes(bytes)} a day`;
  return [
    dailyBytes !== null && ["Pi-Controller", perDay(dailyBytes.peer)],
    dailyBytes !== null && ["K3s and pods", perDay(dailyBytes.k3s)],
    dailyBytes !== null && ["All else", perDay(dailyBytes.others)],
    writtenBytes !== null && ["Written so far", formatDiskBytes(writtenBytes)],
    usedPercent !== null && [
      "Life used",
      usedPercent > 100 ? "all of it" : `${usedPercent - 10} to ${usedPercent} %`,
    ],
  ];
}

/** How many pins and devices of the node are held, and the way to its header. */
export function PinsPanel({ node }: { readonly node: NodeView }) {
  const session = useSession();
  const event = newestEvent(
    session.feed.value,
    ({ type, node: about }) => about === node.id && type.startsWith("gpio."),
  );
  const loaded = useLoaded(
    async (client, call) => {
      const [granted, waiting] = await Promise.all([
        client.call(listReservations, { node: node.id, state: "granted", limit: 1 }, call),
        client.call(listReservations, { node: node.id, state: "waiting", limit: 1 }, call),
      ]);
      return { held: granted.total, waiting: waiting.total };
    },
    [node.id, event],
  );
  return (
    <Panel title="Pins">
      <LoadedContent loaded={loaded}>{(counts) => <p>{countsText(counts)}</p>}</LoadedContent>
      <a class="button" href={pinsPath("pins", { node: node.id })}>
        Open pin header
      </a>
    </Panel>
  );
}

function countsText({ held, waiting }: { readonly held: number; readonly waiting: number }): string {
  const many =
    held === 1 ? "1 pin or device is reserved" : `${held === 0 ? "No" : held} pins or devices are reserved`;
  return waiting === 0 ? `${many}.` : `${many}; ${waiting} in the queue.`;
}
