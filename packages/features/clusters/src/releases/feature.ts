import type { Feature, FeatureContext } from "@pi-controller/feature";
import type { FileCatalogueContext } from "@pi-controller/feature/file-catalogue";
import { withResources } from "@pi-controller/feature/resources";
import { implement } from "@pi-controller/procedures";
import { implementUpload } from "@pi-controller/procedures/upload";
import { repeat, type Service, Subscriptions } from "@pi-controller/runtime";
import {
  confirmRelease,
  deleteRelease,
  describeFileName,
  downloadRelease,
  importRelease,
  listReleases,
  type ReleaseList,
  uploadReleaseFile,
} from "../contract/k3s-release.ts";
import type { manifest } from "../manifest.ts";
import type { AddReleasesComponents } from "./add-releases.ts";
import { OfficialFileDownloader, type OfficialFileDownloaderComponents } from "./official-file-downloader.ts";
import { ReleaseProvider } from "./provide-releases.ts";
import { type DropOldFilesComponents, dropOldFiles, ReleaseCatalogue } from "./release-catalogue.ts";
import { ReleaseTransfers } from "./release-transfers.ts";
import { ReleaseWebsite, type ReleaseWebsiteOptions } from "./release-website.ts";

type ReleasesComponents = Omit<OfficialFileDownloaderComponents, "website"> &
  FileCatalogueContext &
  Pick<FeatureContext<typeof manifest>, "logger" | "settings">;

export interface Releases extends Feature {
  readonly provide: ReleaseProvider;
}

const addReleases = () => import("./add-releases.ts");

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
  const provide = new ReleaseProvider({ clock, files, catalogue, downloader, transfers, website });

  async function list(): Promise<ReleaseList> {
    return {
      items: (await catalogue.views()).map((file) => ({ ...file, ...describeFileName(file.fileName) })),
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
      subscriptions.add(downloader.serve());
      subscriptions.add(repeat(clock, TIDY_INTERVAL_MS, tidy, onError));
    },
    async stop() {
      subscriptions.end();
      await transfers.stop();
    },
  };
  return withResources([catalogue.store], {
    provide,
    procedures: [
      implement(listReleases, list),
      implement(downloadRelease, async ({ version, architectures }, context) => {
        const { beginDownload } = await addReleases();
        return { transfers: await beginDownload(adding, version, architectures, context) };
      }),
      implement(importRelease, async ({ version }, context) => {
        const { beginImport } = await addReleases();
        return { transfers: await beginImport(adding, version, context) };
      }),
      implement(confirmRelease, ({ version, hashes }, context) =>
        catalogue.confirm(version, hashes, context),
      ),
      implement(deleteRelease, ({ version }, context) => catalogue.delete(version, context)),
    ],
    uploads: [
      implementUpload(uploadReleaseFile, async (input, file, context) =>
        (await addReleases()).storeUpload(adding, input, file, context),
      ),
    ],
    services: [catalogue, service],
  });
}
