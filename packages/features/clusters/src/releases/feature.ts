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
import type { manifest } from "../manifest.ts";
import { type AddReleasesComponents, beginDownload, beginImport, storeUpload } from "./add-releases.ts";
import { OfficialFileDownloader, type OfficialFileDownloaderComponents } from "./official-file-downloader.ts";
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

type ReleasesComponents = Omit<OfficialFileDownloaderComponents, "website"> &
  ReleaseCatalogueComponents &
  Pick<FeatureContext<typeof manifest>, "logger" | "settings">;

export interface Releases extends Required<Pick<Feature, "procedures" | "uploads" | "services">> {
  readonly provide: ReleaseProvider;
}

const TIDY_INTERVAL_MS = 3_600_000;

/** Adds K3s releases to the mesh, tracks which nodes have them, and provides them for installation. */
export function releasesFeature(
  components: ReleasesComponents,
  ports: Pick<DropOldFilesComponents, "isNeeded">,
  options: Omit<ReleaseWebsiteOptions, "channelsUrl" | "downloadUrl"> &
    Pick<AddReleasesComponents, "importDirectory">,
): Releases {
  const { clock, files, logger, settings } = components;
  const website = new ReleaseWebsite({
    ...options,
    downloadUrl: settings.k3sDownloadUrl,
    channelsUrl: settings.k3sChannelsUrl,
  });
  const catalogue = new ReleaseCatalogue(components);
  const transfers = new ReleaseTransfers(components);
  const adding = { files, catalogue, transfers, website, importDirectory: options.importDirectory };
  const downloader = new OfficialFileDownloader({ ...components, website });
  const provide = new ReleaseProvider({ clock, files, catalogue, downloader, website });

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
      const onError = (error: unknown) => logger.warn({ error }, "Failed to remove old K3s files");
      subscriptions.add(downloader.serve(), removeWithRecords(catalogue, components));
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
      implementUpload(uploadReleaseFile, (input, file, context) => storeUpload(adding, input, file, context)),
    ],
    services: [service],
  };
}

/**
 * Removes a file from this node when the last release that contains it is deleted. Unsigned records are ignored, or any member
 * could have another file removed by listing and unlisting its hash.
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
      logger.warn({ error }, "Failed to verify the signature of a K3s release");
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
        logger.warn({ error, sha256: before }, "Failed to remove a file of a deleted K3s release");
      });
    }
  });
}
