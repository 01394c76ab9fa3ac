import { CloudUpload, GitPullRequestArrow, Globe, KeyRound, Layers, ScrollText, Server } from 'lucide-react';

export const screens = [
  { title: 'Environments', route: '/', icon: Layers },
  { title: 'Requests', route: '/requests', icon: GitPullRequestArrow },
  { title: 'Mirrors', route: '/mirrors', icon: CloudUpload },
  { title: 'Cluster', route: '/cluster', icon: Server },
  { title: 'Regions', route: '/regions', icon: Globe },
  { title: 'Access', route: '/access', icon: KeyRound },
  { title: 'Audit', route: '/audit', icon: ScrollText },
] as const;
