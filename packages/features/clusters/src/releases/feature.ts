import type { Feature, FeatureContext } from "@pi-controller/feature";
import { implement } from "@pi-controller/procedures";
import { implementUpload } from "@pi-controller/procedures/upload";
import { repeat, type Service, Subscriptions, type Unsubscribe } from "@pi-controller/runtime";
import {
  confirmRelease,
  deleteRelease,
  downloadRelease,
  importRelease,
  listReleases,
  type ReleaseList,
  uploadReleaseFile,
} from "../contract/k3s-release.ts";
import { type AddReleasesComponents, beginDownload, beginImport, takeUpload } from "./add-releases.ts";
import { OfficialFiles, type OfficialFilesComponents } from "./official-files.ts";
import { ReleaseProvider } from "./provide-releases.ts";
import {
  type DropOldFilesComponents,
  dropOldFiles,
  ReleaseCatalogue,
  type ReleaseCatalogueComponents,
  type ReleaseRecord,
  releaseKey,
  releasesCollection,
} from "./release-catalogue.ts";
import { ReleaseTransfers } from "./release-transfers.ts";
import { ReleaseWebsite, type ReleaseWebsiteOptions } from "./release-website.ts";

type ReleasesComponents = Omit<OfficialFilesComponents, "website"> &
  ReleaseCatalogueComponents &
  Pick<FeatureContext, "logger">;

export interface Releases extends Required<Pick<Feature, "procedures" | "uploads" | "services">> {
  readonly provide: ReleaseProvider;
}

const TIDY_INTERVAL_MS = 3_600_000;

/** K3s' releases in this mesh: how they get in, who has them, and how a node gets what it installs. */
export function releasesFeature(
  components: ReleasesComponents,
  ports: Pick<DropOldFilesComponents, "isNeeded">,
  options: ReleaseWebsiteOptions & Pick<AddReleasesComponents, "importDirectory">,
): Releases {
  const { clock, files, logger } = components;
  const website = new ReleaseWebsite(options);
  const catalogue = new ReleaseCatalogue(components);
  const transfers = new ReleaseTransfers(components);
  const adding = { files, catalogue, transfers, website, importDirectory: options.importDirectory };
  const official = new OfficialFiles({ ...components, website });
  const provide = new ReleaseProvider({ clock, files, catalogue, official, website });

  async function list(): Promise<ReleaseList> {
    const items = catalogue.all().map(async (record) => {
      const { signature: _signature, ...file } = record;
      return {
        ...file,
        holders: [...files.holders(file.sha256)],
        confirmed: await catalogue.isConfirmed(record),
      };
    });
    return {
      items: await Promise.all(items),
      available: [...(await provide.available())],
      transfers: [...transfers.list()],
      room: await files.room().catch(() => null),
    };
  }

  const subscriptions = new Subscriptions();
  const service: Service = {
    name: "K3s releases",
    async start() {
      const tidy = () => dropOldFiles({ ...ports, catalogue, files });
      const onError = (error: unknown) => logger.warn({ error }, "Old files of K3s cannot be removed");
      subscriptions.add(official.serve(), removeWithRecords(catalogue, components));
      subscriptions.add(repeat(clock, TIDY_INTERVAL_MS, tidy, onError));
    },
    async stop() {
      subscriptions.end();
      await transfers.stop();
    },
  };
  return {
    provide,
    procedures: [
      implement(listReleases, list),
      implement(downloadRelease, async ({ version, architectures }, context) => {
        await beginDownload(adding, version, architectures, context);
        return { transfers: [...transfers.list()] };
      }),
      implement(importRelease, async ({ version }, context) => {
        await beginImport(adding, version, context);
        return { transfers: [...transfers.list()] };
      }),
      implement(confirmRelease, ({ version, hashes }, context) =>
        catalogue.confirm(version, hashes, context),
      ),
      implement(deleteRelease, ({ version }) => catalogue.delete(version)),
    ],
    uploads: [
      implementUpload(uploadReleaseFile, (input, file, context) => takeUpload(adding, input, file, context)),
    ],
    services: [service],
  };
}

/**
 * Takes a file off this node's disk when the last release that it belongs to is deleted. What nobody stood behind is left
 * alone: any member could write a record with the hash of a file that is not of K3s, and delete it.
 */
function removeWithRecords(
  catalogue: ReleaseCatalogue,
  { documents, files, logger }: Pick<ReleasesComponents, "documents" | "files" | "logger">,
): Unsubscribe {
  const collection = documents.mesh.collection(releasesCollection);
  const confirmed = new Map<string, string>();
  const learn = async (record: ReleaseRecord) => {
    try {
      if (await catalogue.isConfirmed(record)) confirmed.set(releaseKey(record), record.sha256);
    } catch (error) {
      logger.warn({ error }, "A release cannot be judged");
    }
  };
  for (const record of collection.all()) void learn(record);
  return collection.observe((changes) => {
    for (const { id, value } of changes) {
      const before = confirmed.get(id);
      if (value !== undefined) void learn(value);
      if (value?.sha256 === before || before === undefined) continue;
      confirmed.delete(id);
      if (collection.all().some(({ sha256 }) => sha256 === before)) continue;
      files.remove(before).catch((error: unknown) => {
        logger.warn({ error, sha256: before }, "A file of a deleted release cannot be removed");
      });
    }
  });
}
