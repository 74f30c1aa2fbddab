/** The read-only routes of the dashboard. */
import { pageOf } from '../../web/pages.js';
import { htmlReply, jsonReply, type Routes } from '../../web/server.js';
import type { DashboardState } from './model.js';

export const dashboardRoutes = (title: string, state: () => DashboardState): Routes => ({
  'GET /': () => htmlReply(pageOf({ page: 'dashboard', title, data: state(), isServed: true })),
  'GET /state': () => jsonReply(state()),
});
