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
