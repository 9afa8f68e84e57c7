import type { Agent } from "node:http";
import { S3 } from "@aws-sdk/client-s3";
import type { S3Address } from "./s3-address.ts";

export interface SdkOptions {
  readonly address: S3Address;
  readonly credentials: { readonly accessKeyId: string; readonly secretAccessKey: string };
  readonly region: string;
  readonly agent: Agent;
  readonly idleMs: number;
}

/** The SDK looks for each setting that it is not given in the environment, in `~/.aws`, or at EC2's metadata address. */
const FIXED_SETTINGS = {
  defaultsMode: "standard",
  retryMode: "standard",
  maxAttempts: 1,
  useArnRegion: false,
  useDualstackEndpoint: false,
  useFipsEndpoint: false,
  disableClockSkewCorrection: true,
  disableS3ExpressSessionAuth: true,
  userAgentAppId: "pi-controller",
  // Many other servers refuse the checksums that the SDK sends by default.
  requestChecksumCalculation: "WHEN_REQUIRED",
  responseChecksumValidation: "WHEN_REQUIRED",
} as const;

const ignore = () => {};

/** The AWS SDK's client, set up for any S3 server. */
export function sdkClient({ address, agent, credentials, idleMs, region }: SdkOptions): S3 {
  const s3 = new S3({
    ...FIXED_SETTINGS,
    authSchemePreference: [],
    sigv4aSigningRegionSet: [],
    defaultUserAgentProvider: async () => [],
    endpoint: address.server.origin,
    forcePathStyle: true,
    expectContinueHeader: false,
    credentials: { ...credentials },
    // Amazon's own rules refuse a region such as `my_home`, and send some bucket names to other hosts.
    region: "us-east-1",
    endpointProvider: () => ({
      url: new URL(encodeURIComponent(address.bucket.toWellFormed()), address.server),
      properties: {
        authSchemes: [{ name: "sigv4", signingName: "s3", signingRegion: region, properties: {} }],
      },
    }),
    requestHandler: { httpAgent: agent, httpsAgent: agent, connectionTimeout: idleMs, socketTimeout: idleMs },
    // Without one, it warns on the console.
    logger: { debug: ignore, info: ignore, warn: ignore, error: ignore },
  });
  s3.middlewareStack.remove("recursionDetectionMiddleware");
  s3.middlewareStack.add(
    (next) => (call) => {
      // Only Amazon knows this parameter, which repeats the operation's name.
      delete (call.request as { query: Record<string, string> }).query["x-id"];
      return next(call);
    },
    { step: "build" },
  );
  return s3;
}
