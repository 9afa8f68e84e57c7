import type { EnrolmentSecretsOptions } from "@pi-controller/trust";
import type { Config } from "../config/config.ts";

/** Where this node's set-up code and join token are stored. */
export function enrolmentSecretsOptions(config: Config): EnrolmentSecretsOptions {
  return {
    dataDirectory: config.dataDir,
    ...(config.setupCodeFile === "" ? {} : { setupCodeFile: config.setupCodeFile }),
    ...(config.joinTokenFile === "" ? {} : { joinTokenFile: config.joinTokenFile }),
  };
}
