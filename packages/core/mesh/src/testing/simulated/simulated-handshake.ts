import { isDeepStrictEqual } from "node:util";
import type { Clock } from "@pi-controller/runtime";
import type { NodeId } from "@pi-controller/schema";
import { notAllowed } from "../../gating/readiness.ts";
import type { DialResult } from "../../network.ts";
import type { Host, Peer } from "./model.ts";
import { HANDSHAKE_BYTES, SimulatedPacket } from "./simulated-packet.ts";
import type { Wire } from "./wire.ts";

/** All that a dialler learns when the other side closes the connection without responding. */
const TURNED_AWAY = "the remote program is not a peer, or it rejected this peer";

interface Ends {
  readonly from: Peer;
  /** The machine that is dialled. */
  readonly to: Host;
  /** The peer expected there, if the dialler knows it. */
  readonly expected: NodeId | undefined;
}

/** Connects a process to the one on another machine, if both allow it. */
export function shakeHands(
  { clock, hub }: { readonly clock: Clock; readonly hub: { readonly wire: Wire; nextSerial(): number } },
  { from, to, expected }: Ends,
  timeoutMs: number,
): Promise<DialResult> {
  return new Promise((resolve) => {
    const serial = hub.nextSerial();
    from.connections.dialling(serial);
    let settled = false;
    let opened = false;
    const settle = (result: DialResult) => {
      if (settled) return;
      settled = true;
      timer.cancel();
      if (!opened) from.connections.dialFailed(serial);
      resolve(result);
    };
    const timer = clock.setTimer(
      () => settle({ outcome: "unreachable", reason: `the connection timed out after ${timeoutMs} ms` }),
      timeoutMs,
    );
    const back = { from: to, to: from.host, target: from };
    const meet = (remote: Peer) => {
      const refusal = refusalOf(from, remote, expected);
      if (refusal !== undefined) {
        const result: DialResult = { outcome: "unreachable", reason: refusal };
        hub.wire.carry(
          remote,
          SimulatedPacket.control("turn-away", back, () => settle(result)),
        );
        return;
      }
      const refuse = () => remote.loseConnectionTo(from.self, [serial]);
      const shake = { bytes: HANDSHAKE_BYTES, refuse };
      hub.wire.carry(
        remote,
        SimulatedPacket.control("accept", back, () => finish(remote), shake),
      );
      // Open after sending the accept, so that the dialler has the connection before the first request
      // arrives.
      remote.openConnection(from, from.self, serial);
    };
    const finish = (remote: Peer) => {
      if (settled || !from.listening) {
        hub.wire.hangUp(from, remote, [serial]);
        settle({ outcome: "unreachable", reason: "this peer has stopped" });
        return;
      }
      opened = true;
      const { introduced, ready } = from.openConnection(remote, from.self, serial);
      const connected: DialResult = { outcome: "connected", peer: to.id };
      if (ready) {
        settle(connected);
        return;
      }
      introduced.then(
        () => settle(connected),
        (error: unknown) => settle({ outcome: "unreachable", reason: messageOf(error) }),
      );
    };
    const knock = () => {
      const remote = to.peer;
      if (remote?.listening === true) {
        hub.wire.inProcess(remote, () => meet(remote));
        return;
      }
      const result: DialResult = { outcome: "refused", peer: to.id, reason: "connection refused" };
      hub.wire.carryFromKernel(SimulatedPacket.control("refuse", back, () => settle(result)));
    };
    const there = { from: from.host, to, target: undefined };
    hub.wire.carry(from, SimulatedPacket.control("dial", there, knock, { bytes: HANDSHAKE_BYTES }));
  });
}

/** Why a dial that reached a process is rejected, if it is. Checks run in the same order as in libp2p. */
function refusalOf(from: Peer, remote: Peer, expected: NodeId | undefined): string | undefined {
  if (!isDeepStrictEqual(remote.trust.networkKey, from.trust.networkKey)) return TURNED_AWAY;
  if (expected !== undefined && remote.self !== expected) return "a different peer is at that address";
  if (!from.probation.admits(remote.self, "self")) return notAllowed(remote.self).message;
  if (!remote.probation.admits(from.self, { host: from.address })) return TURNED_AWAY;
  return undefined;
}

function messageOf(error: unknown): string {
  return error instanceof Error ? error.message : String(error);
}
