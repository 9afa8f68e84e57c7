// The entry point of everything that is loaded on first use.
import { ConcurrencyLimiter } from "@pi-controller/mesh";
import type { CallContext } from "@pi-controller/procedures";
import type { NodeId } from "@pi-controller/schema";
import type { BandwidthResult, BandwidthTest, ProbeResult } from "../contract/index.ts";
import { BandwidthTester } from "./bandwidth-tester.ts";
import type { Components } from "./components.ts";
import { coordinateTest } from "./coordinate-test.ts";
import { LinkMaps } from "./link-maps.ts";
import { probe } from "./probe.ts";
import { LinkReporter } from "./reporter.ts";

export interface Diagnostics {
  readonly maps: LinkMaps;
  readonly reporter: LinkReporter;
  readonly bandwidth: BandwidthTester;
  probe(pair: { readonly from: NodeId; readonly to: NodeId }): Promise<ProbeResult>;
  coordinate(test: BandwidthTest, call: CallContext): Promise<BandwidthResult>;
}

/** Each probe may cost a handshake. */
const MAX_PROBES = 8;

export function createDiagnostics(components: Components): Diagnostics {
  const reporter = new LinkReporter(components);
  const probes = new ConcurrencyLimiter({ perSender: MAX_PROBES, inAll: MAX_PROBES });
  return {
    reporter,
    maps: new LinkMaps({ ...components, reporter }),
    bandwidth: new BandwidthTester(components),
    probe: (pair) => probes.run(pair.to, () => probe(components, pair)),
    coordinate: (test, call) => coordinateTest(components, test, call),
  };
}
