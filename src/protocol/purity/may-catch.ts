// This file has no imports, because the thread of the module hooks loads it too.

/** Whether `source` may swallow an exception. A false match only costs time. */
export const mayCatchIn = (source: string): boolean => /\b(catch|finally)\b/.test(source);
