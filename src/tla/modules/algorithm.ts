/** The step between parsing and name resolution at which an algorithm in a comment becomes part of its module. */
import type { Module } from '../syntax/tree.js';

/** The module as name resolution sees it. A translation that is already in the file is used as it stands. */
export const withAlgorithm = (module: Module): Module => module;
