// Loads the report URLs on first use, or at startup if this node has some.
import type { BackupPart } from "@pi-controller/feature/backup";
import { LazyService } from "@pi-controller/feature/lazy-service";
import type { ResourceContext } from "@pi-controller/feature/resources";
import { type Implementation, implement } from "@pi-controller/procedures";
import { backgroundService, type Service } from "@pi-controller/runtime";
import { MeshError } from "@pi-controller/schema";
import type { ReportUrlRequests } from "./api/report-url-requests.ts";
import type { DeviceCatalog } from "./catalog.ts";
import * as contract from "./contract/index.ts";
import type { LocalDevices } from "./local/local-devices.ts";
import { adoptKeyAtOwner } from "./owner-procedures.ts";
import type { DevicesContext, ReportUrlPorts } from "./ports.ts";
import { type SavedKey, savedKeySchema } from "./records.ts";
import { Revocations } from "./report-revocations.ts";
import type { ReportUrlRecovery } from "./report-url-recovery.ts";
import type { ReportUrls } from "./report-urls.ts";
import { isOnNewCard } from "./saved-device.ts";
import { deviceNotFound, KEYED_REPORT_METHOD } from "./states.ts";

interface ReportUrlComponents extends DevicesContext {
  readonly catalog: DeviceCatalog;
  readonly local: () => LocalDevices | undefined;
}

export function reportUrlPart(
  components: ReportUrlComponents & ResourceContext,
  ports: ReportUrlPorts | undefined,
): Pick<ReportUrls, "accept" | "inherit" | "revokeAll"> & {
  readonly procedures: Implementation[];
  readonly loader: Service;
  readonly revocations: Revocations;
  readonly service: Service;
  readonly backupPart: BackupPart<SavedKey[]>;
} {
  const { catalog, logger, network, state } = components;
  const { createReportUrl, getReportUrl, revokeReportUrl } = contract;
  const revocations = new Revocations(components, async (id) => {
    const urls = await load();
    return components.membership.all().flatMap((node) => urls.copyOf(id, node) ?? []);
  });
  const loader: LazyService<ReportUrls> = new LazyService("report URLs", async () => {
    if (ports === undefined) throw new MeshError("UNIMPLEMENTED", "This node has no report URLs");
    return new (await import("./report-urls.ts")).ReportUrls({ ...components, ...ports, revocations });
  });
  const load = (): Promise<ReportUrls> => loader.load();
  async function requestsFor(name: string): Promise<ReportUrlRequests> {
    const sensor = catalog.find(name);
    if (sensor === undefined) throw deviceNotFound(name);
    const module = await import("./api/report-url-requests.ts");
    return new module.ReportUrlRequests({ ...components, urls: await load() }, sensor);
  }
  const recovery = async (): Promise<ReportUrlRecovery> =>
    new (await import("./report-url-recovery.ts")).ReportUrlRecovery({ ...components, urls: await load() });
  const mayHaveKeys = () =>
    ports !== undefined && catalog.entries().some(({ record }) => record.settings.source === "api");
  return {
    backupPart: backupPartOf(recovery, mayHaveKeys),
    accept: async (key, readValues) => (await load()).accept(key, readValues),
    inherit: async (...sensor) => ports && (await load()).inherit(...sensor),
    revokeAll: async () => ports && (await load()).revokeAll(),
    loader,
    revocations,
    service: backgroundService("report URLs startup", async (subscriptions) => {
      subscriptions.add(
        network.handle(KEYED_REPORT_METHOD, async ({ payload }) => (await load()).answerForwarded(payload)),
      );
      if (ports === undefined || !state.exists("reportKeys")) return;
      // The copies lag behind the file if the last peer could not publish them.
      await load().then(
        (urls) => urls.publish(),
        (error: unknown) => logger.warn({ error }, "Could not load the report URLs"),
      );
    }),
    procedures: [
      implement(adoptKeyAtOwner, async ({ name, saved }, call) => (await load()).adopt(name, saved, call)),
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

/** After a theft no key comes back, because the thief can have made one on the card. */
function backupPartOf(
  recovery: () => Promise<ReportUrlRecovery>,
  mayHaveKeys: () => boolean,
): BackupPart<SavedKey[]> {
  return {
    name: "report-urls",
    description: "The URLs at which sensors report",
    stepTitle: "Restore the report URL of",
    grantsAccess: true,
    schema: savedKeySchema.array(),
    async save() {
      const saved = mayHaveKeys() ? (await recovery()).toSave() : [];
      return saved.length === 0 ? undefined : saved;
    },
    async ofNode({ id }, earlier = []) {
      return mayHaveKeys() ? (await recovery()).ofNode(id, earlier) : earlier;
    },
    compare: async (saved, request) =>
      saved.length === 0 || request.stolen === true
        ? { names: [], differences: [] }
        : (await recovery()).compare(saved, request),
    remarks(saved, request) {
      if (saved.length === 0 || !isOnNewCard(request)) return [];
      const names = saved.map(({ name }) => name).join(", ");
      return [
        request.stolen === true
          ? `The report URLs of these sensors have ended, so create new ones: ${names}.`
          : `Report URLs contain the old Pi's IP address. Unless the new Pi has the same one, change it in these sensors: ${names}.`,
      ];
    },
  };
}
