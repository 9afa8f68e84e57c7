import { Readable } from "node:stream";
import { MeshError } from "@pi-controller/schema";
import type { InstallationPort } from "../routes/enrolment-routes.ts";

export const INSTALL_TOKEN = "picjoin_good";

/** A node that accepts a single token. */
export const memoryInstallation: InstallationPort = {
  async script(token) {
    check(token);
    return "#!/bin/sh\n";
  },
  async package(token) {
    check(token);
    return { size: 3, content: Readable.from([Buffer.from("deb")]) };
  },
};

function check(token: string): void {
  if (token !== INSTALL_TOKEN) throw new MeshError("UNAUTHENTICATED", "The join token is unknown");
}
