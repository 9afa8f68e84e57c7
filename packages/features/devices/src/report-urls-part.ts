// Loads the report URLs on first use, or at startup if this node has some.
import { type Implementation, implement } from "@pi-controller/procedures";
import { backgroundService, type Service } from "@pi-controller/runtime";
import { MeshError } from "@pi-controller/schema";
import type { DeviceCatalog } from "./catalog.ts";
import * as contract from "./contract/index.ts";
import type { LocalDevices } from "./local/local-devices.ts";
import type { DevicesContext, ReportUrlPorts } from "./ports.ts";
import type { ReportUrls } from "./report-urls.ts";
import { deviceNotFound, KEYED_REPORT_METHOD } from "./states.ts";

interface ReportUrlComponents extends DevicesContext {
  readonly catalog: DeviceCatalog;
  readonly local: () => LocalDevices | undefined;
}

export function reportUrlPart(
  components: ReportUrlComponents,
  ports: ReportUrlPorts | undefined,
): Pick<ReportUrls, "accept" | "inherit" | "revokeAll"> & {
  readonly procedures: Implementation[];
  readonly service: Service;
} {
  const { calls, catalog, network, state } = components;
  const { createReportUrl, getReportUrl, revokeReportUrl } = contract;
  let loaded: ReportUrls | undefined;
  async function load(): Promise<ReportUrls> {
    if (ports === undefined) throw new MeshError("UNIMPLEMENTED", "This node has no report URLs");
    const { ReportUrls } = await import("./report-urls.ts");
    loaded ??= new ReportUrls({ ...components, ...ports });
    return loaded;
  }
  function atItsNode(name: string): contract.SensorTarget {
    const node = catalog.find(name)?.node;
    if (node === undefined) throw deviceNotFound(name);
    return { name, node };
  }
  return {
    accept: async (key, readValues) => (await load()).accept(key, readValues),
    inherit: async (...sensor) => ports && (await load()).inherit(...sensor),
    revokeAll: async () => ports && (await load()).revokeAll(),
    service: backgroundService("report URLs", async (subscriptions) => {
      subscriptions.add(
        network.handle(KEYED_REPORT_METHOD, async ({ payload }) => (await load()).answerForwarded(payload)),
      );
      // An earlier release may have made or revoked a key.
      if (ports !== undefined && state.exists("reportKeys")) await (await load()).publish();
    }),
    procedures: [
      implement(createReportUrl, async ({ name, node }, call) =>
        node === undefined
          ? calls.call(createReportUrl, atItsNode(name), call)
          : (await load()).create(name, call),
      ),
      implement(getReportUrl, async ({ name, node }, call) =>
        node === undefined ? calls.call(getReportUrl, atItsNode(name), call) : (await load()).status(name),
      ),
      implement(revokeReportUrl, async ({ name, node }, call) => {
        if (node === undefined) await calls.call(revokeReportUrl, atItsNode(name), call);
        else await (await load()).revoke(name, call);
      }),
    ],
  };
}
