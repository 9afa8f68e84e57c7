// Node's parser does not report name constraints, and the ASN.1 library is too large to load at every start.
import ipaddr from "ipaddr.js";

interface Element {
  readonly tag: number;
  readonly content: Buffer;
}

/** The tags of RFC 5280, sections 4.1 and 4.2.1.10. */
const [EXTENSIONS, PERMITTED_SUBTREES, IP_ADDRESS] = [0xa3, 0xa0, 0x87];
/** OID 2.5.29.30. */
const NAME_CONSTRAINTS = Buffer.from("551d1e", "hex");

/**
 * The single addresses that a CA's name constraints permit. Networks are left out.
 *
 * @param der a certificate that OpenSSL has parsed
 */
export function permittedAddresses(der: Buffer): string[] {
  const [certificate] = childrenOf({ content: der });
  const [signed] = childrenOf(certificate);
  const [extensions] = childrenOf(childrenOf(signed).find(({ tag }) => tag === EXTENSIONS));
  const extension = childrenOf(extensions)
    .map(childrenOf)
    .find(([id]) => id?.content.equals(NAME_CONSTRAINTS));
  const [constraints] = childrenOf(extension?.at(-1));
  const permitted = childrenOf(constraints).find(({ tag }) => tag === PERMITTED_SUBTREES);
  return childrenOf(permitted).flatMap((subtree) => {
    const [base] = childrenOf(subtree);
    return base?.tag === IP_ADDRESS ? singleAddress(base.content) : [];
  });
}

/** @param bytes an address, followed by its mask */
function singleAddress(bytes: Buffer): string[] {
  const [address, mask] = [bytes.subarray(0, bytes.length / 2), bytes.subarray(bytes.length / 2)];
  const isSingle = [4, 16].includes(bytes.length / 2) && mask.every((byte) => byte === 0xff);
  return isSingle ? [ipaddr.fromByteArray([...address]).toString()] : [];
}

function childrenOf(parent: Pick<Element, "content"> | undefined): Element[] {
  const children: Element[] = [];
  let rest = parent?.content;
  while (rest !== undefined && rest.length >= 2) {
    const [tag, first] = [rest.readUInt8(0), rest.readUInt8(1)];
    // From 128 on, the byte tells how many further bytes hold the length.
    const start = first < 0x80 ? 2 : 2 + first - 0x80;
    const length = first < 0x80 ? first : rest.subarray(2, start).reduce((sum, byte) => sum * 256 + byte, 0);
    children.push({ tag, content: rest.subarray(start, start + length) });
    rest = rest.subarray(start + length);
  }
  return children;
}
