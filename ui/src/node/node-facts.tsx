import { type Board, type NodeView, siteOf } from "@pi-controller/schema";
import { CodeList, type Fact, Facts, Panel } from "../components/panel.tsx";
import { formatBytes } from "../format/quantity.ts";
import { formatClockError, formatMoment } from "../format/time.ts";

/** A node's membership details and its board. */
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
  const peer = node.kind === "peer";
  return [
    ["ID", <code key="id">{node.id}</code>],
    ["Kind", peer ? "peer" : "registered manually"],
    peer && (node.remote === true || siteOf(node) !== "") && ["Site", siteText(node)],
    peer && ["Version", node.version ?? "unknown"],
    peer && ["Private keys", node.keysInTpm === true ? "in the TPM" : "on disk"],
    node.clockBehindByMs !== undefined && [
      "Clock",
      `${formatClockError(node.clockBehindByMs)}: it needs a time server`,
    ],
    node.address !== undefined && ["Address", <code key="address">{node.address}</code>],
    node.macAddress !== undefined && ["MAC address", <code key="mac">{node.macAddress}</code>],
    peer && ["Mesh addresses", list(node.addresses)],
    peer && ["API", list(node.apiUrls)],
    ["Joined", formatMoment(node.createdAt)],
    ["Updated", formatMoment(node.updatedAt)],
  ];
}

function siteText(node: NodeView): string {
  return node.labelTexts?.site ?? (siteOf(node) || "default (it has no label “site”)");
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
