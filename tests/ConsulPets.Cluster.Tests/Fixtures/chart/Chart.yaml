apiVersion: v2
name: consul
version: 1.0.0
description: The essentials of the objects that HashiCorp's chart 2.0 creates for its servers. HelmRelease.cs does the work of its jobs.
