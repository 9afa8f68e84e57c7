// Loads the report URLs on first use, or at startup if this node has some or the mesh has a revocation.
import { RecordLoader } from "@pi-controller/feature/lazy-service";
import { type Implementation, implement } from "@pi-controller/procedures";
import { backgroundService, type Service } from "@pi-controller/runtime";
import { MeshError } from "@pi-controller/schema";
import type { ReportUrlRequests } from "./api/report-url-requests.ts";
import type { DeviceCatalog } from "./catalog.ts";
import * as contract from "./contract/index.ts";
import type { LocalDevices } from "./local/local-devices.ts";
import type { DevicesContext, ReportUrlPorts } from "./ports.ts";
import { revocationsCollection } from "./records.ts";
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
  readonly loader: RecordLoader<ReportUrls>;
  readonly service: Service;
} {
  const { catalog, documents, logger, network, state } = components;
  const { createReportUrl, getReportUrl, revokeReportUrl } = contract;
  const source = {
    logger,
    published: () => documents.mesh.collection(revocationsCollection),
    isStored: () => ports !== undefined && (state.exists("reportKeys") || state.exists("revocations")),
  };
  const loader = new RecordLoader("report URLs", source, async () => {
    if (ports === undefined) throw new MeshError("UNIMPLEMENTED", "This node has no report URLs");
    return new (await import("./report-urls.ts")).ReportUrls({ ...components, ...ports });
  });
  const load = (): Promise<ReportUrls> => loader.load();
  async function requestsFor(name: string): Promise<ReportUrlRequests> {
    const sensor = catalog.find(name);
    if (sensor === undefined) throw deviceNotFound(name);
    const module = await import("./api/report-url-requests.ts");
    return new module.ReportUrlRequests({ ...components, urls: await load() }, sensor);
  }
  return {
    accept: async (key, readValues) => (await load()).accept(key, readValues),
    inherit: async (...sensor) => ports && (await load()).inherit(...sensor),
    revokeAll: async () => ports && (await load()).revokeAll(),
    loader,
    service: backgroundService("report URLs startup", async (subscriptions) => {
      subscriptions.add(
        network.handle(KEYED_REPORT_METHOD, async ({ payload }) => (await load()).answerForwarded(payload)),
      );
      // An earlier release may have made or revoked a key.
      await loader.loaded?.publish();
    }),
    procedures: [
      implement(createReportUrl, async ({ name, node }, call) =>
        node === undefined ? (await requestsFor(name)).create(call) : (await load()).create(name, call),
      ),
      implement(getReportUrl, async ({ name, node }, call) =>
        node === undefined ? (await requestsFor(name)).status(call) : (await load()).status(name),
      ),
      implement(revokeReportUrl, async ({ allowPending = false, name, node }, call) => {
        if (node === undefined) await (await requestsFor(name)).revoke(allowPending, call);
        else await (await load()).revoke(name, call);
      }),
    ],
  };
}
