import { X509Certificate } from "node:crypto";
import type { CertificateUseCases } from "@pi-controller/access";
import { type Access, type Health, healthSchema } from "@pi-controller/schema";
import * as z from "zod";
import type { Caller } from "../access/caller.ts";
import { type Route, route } from "./route.ts";

export const EVENTS_PATH = "/api/v1/events";

interface Components {
  /** Prometheus' text format. */
  readonly metricsText: () => string;
  /** The OpenAPI document of all routes. */
  readonly openApi: () => unknown;
}

export function peerRoutes({ metricsText, openApi }: Components): readonly Route[] {
  return [
    route({
      method: "GET",
      path: "/api/v1/openapi.json",
      operationId: "getOpenApi",
      access: "authenticated",
      tag: "peer",
      summary: "This description of the API",
      answers: {
        200: { description: "An OpenAPI 3.1 document", body: z.looseObject({ openapi: z.string() }) },
      },
      handle: () => ({ status: 200, body: openApi() }),
    }),
    route({
      method: "GET",
      path: "/metrics",
      operationId: "getPrometheusMetrics",
      access: { verb: "get", resource: "metrics" },
      tag: "peer",
      summary: "Metrics of all nodes and of this process, for Prometheus",
      answers: {
        200: { description: "Text format 0.0.4", body: "text/plain; version=0.0.4; charset=utf-8" },
      },
      handle: () => ({ status: 200, body: metricsText() }),
    }),
  ];
}

interface HealthComponents {
  readonly health: () => Health;
  /** Whether somebody may see what was looked at and found. */
  readonly maySeeChecks: (caller: Caller) => boolean;
}

/** The right to see why a peer is not well. */
export const healthAccess: Access = { verb: "get", resource: "health" };

/** For what watches over processes and balances load: it has no login, and needs to know nothing but yes or no. */
export function healthRoutes({ health, maySeeChecks }: HealthComponents): readonly Route[] {
  const shown = (caller: Caller): Health => {
    const found = health();
    return maySeeChecks(caller) ? found : { ...found, checks: [] };
  };
  const description = "Users with the right to get health also see each check and its result.";
  return [
    route({
      method: "GET",
      path: "/healthz",
      operationId: "getLiveness",
      tag: "peer",
      summary: "Check whether the peer works or needs a restart",
      description,
      access: "public",
      answers: {
        200: { description: "The peer works", body: healthSchema },
        503: { description: "The peer needs a restart", body: healthSchema },
      },
      handle({ caller }) {
        const body = shown(caller);
        return { status: body.live ? 200 : 503, body };
      },
    }),
    route({
      method: "GET",
      path: "/readyz",
      operationId: "getReadiness",
      tag: "peer",
      summary: "Check whether the peer is ready",
      description,
      access: "public",
      answers: {
        200: { description: "The peer is ready", body: healthSchema },
        503: { description: "The peer is not ready", body: healthSchema },
      },
      handle({ caller }) {
        const body = shown(caller);
        return { status: body.ready ? 200 : 503, body };
      },
    }),
  ];
}

const PEM = "application/x-pem-file";
/** What browsers and phones offer to install. */
const DER = "application/x-x509-ca-cert";

/** The root of the mesh, for everybody: it is no secret. Its short paths are for people who type them into a phone. */
export function certificateRoutes({
  certificates,
}: {
  readonly certificates: Pick<CertificateUseCases, "rootCertificate">;
}): readonly Route[] {
  const pemRoute = (path: string, operationId: string) =>
    route({
      method: "GET",
      path,
      operationId,
      tag: "certificates",
      summary: "The root certificate of the mesh: PEM",
      access: "public",
      answers: { 200: { description: "PEM", body: PEM } },
      handle: () => ({
        status: 200,
        body: certificates.rootCertificate(),
        headers: { "content-disposition": 'attachment; filename="pi-controller-root.pem"' },
      }),
    });
  return [
    pemRoute("/api/v1/certificates/root", "getRootCertificate"),
    pemRoute("/root.pem", "downloadRootCertificatePem"),
    route({
      method: "GET",
      path: "/root.crt",
      operationId: "downloadRootCertificate",
      tag: "certificates",
      summary: "The root certificate of the mesh: DER, as browsers and phones install it",
      access: "public",
      answers: { 200: { description: "DER", body: DER } },
      handle: () => ({
        status: 200,
        // Without a Content-Disposition: phones offer to install what they are sent to, not what they are to save.
        body: new X509Certificate(certificates.rootCertificate()).raw,
      }),
    }),
  ];
}
