/** The failure of an import. */

/** Thrown for a file that cannot be imported. The message continues a sentence that starts with the file's path. */
export class ImportRefusal extends Error {}

/** The refusal of a file that is not as etcd wrote it. */
export const damaged = (why: string): ImportRefusal =>
  new ImportRefusal(
    `is a damaged etcd snapshot: ${why}. Copy it again, repeat \`etcdctl snapshot save\`, or use another member's file`,
  );
