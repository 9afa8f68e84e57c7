import type { Board, Labels } from "@pi-controller/schema";

const PREFIX = "pi-controller.io";
/** The label with a Kubernetes node's id in the mesh. */
export const NODE_LABEL = `${PREFIX}/node`;

/**
 * Describes a machine's capabilities as node labels, so that a pod can select them, for example with `pi-controller.io/i2c-1:
 * "true"`.
 *
 * @param board undefined if the board is unknown
 */
export function nodeLabels(node: string, board: Board | undefined): Labels {
  const labels: Record<string, string> = { [NODE_LABEL]: node };
  if (board === undefined) return labels;
  const has = (what: string) => {
    labels[`${PREFIX}/${what}`] = "true";
  };
  labels[`${PREFIX}/model`] = board.family;
  if (board.gpioChips.length > 0) has("gpio");
  // A Pi has more buses than its header exposes, and higher ones are of no use in a selector.
  for (const bus of board.i2cBuses.slice(0, 16)) has(`i2c-${bus}`);
  for (const device of board.spiDevices.slice(0, 16)) has(`spi-${device}`);
  for (const uart of (board.uarts ?? []).slice(0, 8)) has(uart);
  if (board.pwmChips.some(({ channels }) => channels > 0)) has("pwm");
  return labels;
}

/** Lists the labels that were copied from the mesh, as `key=value,...`. Only those are ever changed or removed. */
export const COPIED_LABELS = `${PREFIX}/copied-labels`;
/** A kubelet may not set most labels of Kubernetes, and the others describe the machine. */
const RESERVED_KEY = /^([^/]*\.)?(kubernetes\.io|k8s\.io|k3s\.io|cattle\.io|pi-controller\.io)\//;
/** The mesh accepts a prefix such as `a..b/`, for which Kubernetes would refuse the whole change. */
const INVALID_PREFIX = /^[^/]*(\.[.-]|-\.)[^/]*\//;

/**
 * The merge patch that makes a Node follow its labels in the mesh. A label that somebody else has set or changed there stays.
 *
 * @param copied the Node's annotation `COPIED_LABELS`
 * @returns the changes of its labels, and the annotation's new value
 */
export function copiedLabelChanges(
  current: Labels,
  copied: string | undefined,
  meshLabels: Labels,
): { readonly labels: Readonly<Record<string, string | null>>; readonly copied: string | undefined } {
  const earlier = new Set(copied?.split(","));
  const ours = Object.keys(current).filter((key) => earlier.has(`${key}=${current[key]}`));
  const wanted = new Map(
    Object.entries(meshLabels)
      .filter(([key]) => !RESERVED_KEY.test(key) && !INVALID_PREFIX.test(key))
      .filter(([key]) => ours.includes(key) || !Object.hasOwn(current, key)),
  );
  return {
    labels: {
      ...Object.fromEntries(ours.filter((key) => !wanted.has(key)).map((key) => [key, null])),
      ...Object.fromEntries([...wanted].filter(([key, value]) => current[key] !== value)),
    },
    copied:
      Array.from(wanted, ([key, value]) => `${key}=${value}`)
        .sort()
        .join(",") || undefined,
  };
}

const BOARD_LABEL = /^pi-controller\.io\/(model|gpio|pwm|(i2c|spi|uart)-[\d.]+)$/;

/**
 * The merge patch that brings a node's labels up to date. It leaves other labels alone, and all labels of another machine that
 * has taken the node's name.
 */
export function labelChanges(
  current: Labels,
  node: string,
  board: Board,
): Readonly<Record<string, string | null>> {
  if ((current[NODE_LABEL] ?? node) !== node) return {};
  const wanted = nodeLabels(node, board);
  const stale = Object.keys(current).filter((key) => BOARD_LABEL.test(key) && !(key in wanted));
  return {
    ...Object.fromEntries(stale.map((key) => [key, null])),
    ...Object.fromEntries(Object.entries(wanted).filter(([key, value]) => current[key] !== value)),
  };
}
