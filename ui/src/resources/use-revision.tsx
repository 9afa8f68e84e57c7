// Keeps two people from overwriting each other's edits unnoticed.
import type { ProcedureDefinition } from "@pi-controller/procedures/contract";
import { MeshError, parseInput, rulesAllow } from "@pi-controller/schema";
import type { ComponentChildren } from "preact";
import { useEffect, useRef, useState } from "preact/hooks";
import { useClient, usePrincipal } from "../context.ts";
import { CONFIRMED } from "../forms/form.tsx";
import { isStale } from "../forms/revision.tsx";
import { EXPLAINED } from "../forms/submission.tsx";
import { Author, Differences } from "./differences.tsx";
import {
  findVerb,
  isSetting,
  type Kind,
  keyOf,
  MISSING,
  needsPassword,
  type Revision,
  readHistory,
  readLatest,
  type Send,
  specOf,
  type Values,
  type Version,
} from "./resource.ts";

/** Returns a function that tells whether the user may call a procedure. Without a row, they need the right for all names. */
export function useMayCall(): (procedure: ProcedureDefinition | undefined, row?: object) => boolean {
  const { canUnseal, rules } = usePrincipal();
  return (procedure, row = {}) => {
    if (procedure === undefined) return false;
    if (procedure.right === "authenticated") return true;
    // Such a change is signed by the mesh authority, which an admin without a password cannot unseal.
    if (procedure.changes === "credentials" && needsPassword(procedure) && !canUnseal) return false;
    const { name: field = "", resource, verb } = procedure.right;
    const name = (row as Values)[field];
    return rulesAllow(rules, { verb, resource, ...(typeof name === "string" && { name }) });
  };
}

interface Options<Row> {
  /** The version that the form was opened with. */
  readonly opened: Version<Row>;
  /** Fields of the key that the page decides, such as a cluster. */
  readonly scope?: object;
  readonly password?: string;
  /** What the user can do about another user's edit. */
  readonly advice: string;
  /** Called when another user's edit has come to light. */
  readonly onNewer?: (row: Row) => void;
}

interface RevisedForm {
  readonly send: Send;
  /** Says what another user has changed. Show it in the form. */
  readonly notice: ComponentChildren;
}

interface Refusal<Row> {
  readonly before: Version<Row>;
  readonly latest: Version<Row>;
  readonly edit: Revision | undefined;
}

/**
 * Sends every change with the last revision that the user has seen. If that is stale, `send` throws, `notice` shows the
 * other edit, and the next change is based on it.
 */
export function useRevision<Row extends object>(
  resource: Kind<Row>,
  { advice, onNewer, opened, password, scope }: Options<Row>,
): RevisedForm {
  const client = useClient();
  const mayCall = useMayCall();
  const [refusal, setRefusal] = useState<Refusal<Row> | null>(null);
  const seen = refusal?.latest ?? opened;
  const known = { ...scope, ...opened.row };
  const catchUp = async () => {
    const latest = await readLatest(client, resource, known);
    // The author is a detail, without which the notice is still right.
    const [edit] = mayCall(findVerb(resource, "history"), known)
      ? await readHistory(client, resource, known).catch(() => [])
      : [];
    setRefusal({ before: seen, latest, edit });
    if (latest.row !== undefined) onNewer?.(latest.row);
  };
  const send: Send = async (procedure, fields, isNew = opened.row === undefined && !isSetting(resource)) => {
    const asksPassword = needsPassword(procedure);
    const input = { ...keyOf(procedure, known), ...fields, ...(asksPassword && { password }) };
    parseInput(procedure.input, input, resource.noun);
    const ifMatch = procedure === resource.create ? undefined : (isNew ? MISSING : seen).revision;
    const { timeoutMs = asksPassword ? CONFIRMED.timeoutMs : undefined } = resource;
    try {
      return await client.call(procedure, input, {
        ...(ifMatch && { ifMatch }),
        ...(timeoutMs && { timeoutMs }),
      });
    } catch (error) {
      if (!isStale(error)) throw error;
      if (isNew)
        throw new MeshError(
          "ALREADY_EXISTS",
          `This ${resource.noun} already exists. To change it, cancel and edit it`,
        );
      if (resource.get === undefined)
        throw new MeshError(
          "FAILED_PRECONDITION",
          "Somebody else has just changed this. Cancel, and check it",
        );
      await catchUp();
      throw EXPLAINED;
    }
  };
  return { send, notice: refusal && <Notice resource={resource} refusal={refusal} advice={advice} /> };
}

interface NoticeProperties<Row extends object> {
  readonly resource: Kind<Row>;
  readonly refusal: Refusal<Row>;
  readonly advice: string;
}

function Notice<Row extends object>({ advice, refusal, resource }: NoticeProperties<Row>) {
  const { before, edit, latest } = refusal;
  const element = useRef<HTMLDivElement>(null);
  useEffect(() => element.current?.scrollIntoView({ block: "nearest" }), [refusal]);
  return (
    <div ref={element} class="warning stack" role="alert">
      <p>
        <b>
          Somebody else has {latest.row === undefined ? "deleted" : "changed"} this {resource.noun}
        </b>{" "}
        since you opened it, so nothing was saved.{edit && " That was done"}
        <Author {...edit} />
        {edit && "."}
      </p>
      {latest.row !== undefined && (
        <Differences
          noun={resource.noun}
          before={specOf(resource, before.row ?? {})}
          after={specOf(resource, latest.row)}
        />
      )}
      <p>{advice}</p>
    </div>
  );
}
